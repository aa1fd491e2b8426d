package problemlog

import (
	"cmp"
	"io"
	"iter"
	"log/slog"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/period"
)

// Log follows the snapshots of one deployment. Its methods are for one goroutine.
type Log struct {
	out      limiter
	periods  period.Tracker
	entries  map[*period.Problem]*entry // of the established problems
	leaders  map[string]*missingLeader  // by glob
	series   map[seriesID]*series
	polledAt time.Time
}

// New returns a Log that writes to w, which should not block. deployment is "" without a profile.
func New(w io.Writer, deployment string) *Log {
	return &Log{
		out:     limiter{handler: newHandler(w, deployment)},
		entries: make(map[*period.Problem]*entry),
		leaders: make(map[string]*missingLeader),
		series:  make(map[seriesID]*series),
	}
}

func newHandler(w io.Writer, deployment string) slog.Handler {
	handler := slog.NewTextHandler(w, nil)
	if deployment == "" {
		return handler
	}
	return handler.WithAttrs([]slog.Attr{slog.String("deployment", deployment)})
}

// entry is what the log has written about a problem.
type entry struct {
	*period.Problem
	logged []inspect.Status
	// identity has the fields of its worst line that the line about its end repeats.
	identity []slog.Attr
	// isDeferred says that its line found no room, and was counted.
	isDeferred bool
}

// Observe takes in the next snapshot, with its problems.
func (g *Log) Observe(s *inspect.Snapshot, problems []period.Sighting) {
	g.out.advance(s.At)
	var due []*entry
	ended := g.periods.FollowProblems(s, problems, func(p *period.Problem) {
		g.addToSeries(p, s.At)
		if !p.IsEstablished {
			return
		}
		e := g.entryOf(p)
		if e.isDue(s.At) && (!e.isDeferred || g.out.hasRoomForDeferred()) {
			due = append(due, e)
		}
	})
	g.logEnds(s, ended)
	g.followLeaders(s)
	g.logWorstFirst(s, due)
	g.followSeries(s, s.At.Sub(g.polledAt))
	g.out.reportOmitted(s.At)
	g.polledAt = s.At
}

// Problems returns those that last, whether or not they have a line.
func (g *Log) Problems() iter.Seq[*period.Problem] { return g.periods.Problems() }

// Close writes the count of the last problems that have no line.
func (g *Log) Close(now time.Time) { g.out.writeOmitted(now) }

func (g *Log) entryOf(p *period.Problem) *entry {
	e := g.entries[p]
	if e == nil {
		e = &entry{Problem: p}
		g.entries[p] = e
	}
	return e
}

// isDue reports whether the present status needs a line. Each gets only one, however often it returns.
func (e *entry) isDue(now time.Time) bool {
	if slices.Contains(e.logged, e.Status) {
		return false
	}
	return len(e.logged) == 0 || e.Subject == period.AboutLoss || now.Sub(e.StatusSince) >= period.MinDuration
}

func (g *Log) logWorstFirst(s *inspect.Snapshot, due []*entry) {
	slices.SortFunc(due, func(a, b *entry) int {
		if a.Status != b.Status {
			return cmp.Compare(a.Status.Rank(), b.Status.Rank())
		}
		return strings.Compare(a.Lock.ID.Key, b.Lock.ID.Key)
	})
	for _, e := range due {
		if !g.out.admits(&e.isDeferred) {
			continue
		}
		identity, details := e.describe(s)
		if g.out.writeStart(s.At, slices.Concat(identity, details), &e.isDeferred) {
			e.markLogged(identity)
		}
	}
}

func (e *entry) markLogged(identity []slog.Attr) {
	isWorse := func(s inspect.Status) bool { return s.Rank() < e.Status.Rank() }
	if !slices.ContainsFunc(e.logged, isWorse) {
		e.identity = identity
	}
	e.logged = append(e.logged, e.Status)
}

func (g *Log) logEnds(s *inspect.Snapshot, ended []*period.Problem) {
	for _, p := range ended {
		e := g.entries[p]
		delete(g.entries, p)
		if e != nil && len(e.logged) > 0 {
			g.out.writeEnd(s.At, slices.Concat(e.identity, e.describeEnd(s)))
		}
	}
}
