package problemlog

import (
	"cmp"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/metrics"
)

// minDuration keeps out what a healthy system passes through, such as a race between two clients.
const minDuration = 10 * time.Second

// Log follows the snapshots of one deployment. Its methods are for one goroutine.
type Log struct {
	out      limiter
	problems map[problemID]*problem
	leaders  map[string]*missingLeader // by glob
	series   map[seriesID]*series
	polls    int
	polledAt time.Time
}

// New returns a Log that writes to w, which should not block. deployment is "" without a profile.
func New(w io.Writer, deployment string) *Log {
	return &Log{
		out:      limiter{handler: newHandler(w, deployment)},
		problems: make(map[problemID]*problem),
		leaders:  make(map[string]*missingLeader),
		series:   make(map[seriesID]*series),
	}
}

func newHandler(w io.Writer, deployment string) slog.Handler {
	handler := slog.NewTextHandler(w, nil)
	if deployment == "" {
		return handler
	}
	return handler.WithAttrs([]slog.Attr{slog.String("deployment", deployment)})
}

// subject is what a problem is about. Statuses with the same subject continue one problem, as when waiters come and go.
type subject uint8

const (
	aboutHold subject = iota
	aboutCopies
	aboutLoss // a holder may be running without its lock
	aboutLeak
)

func subjectOf(s inspect.Status) subject {
	switch s.Name {
	case inspect.StatusSplit, inspect.StatusPartial, inspect.StatusUnknown, inspect.StatusDegraded:
		return aboutCopies
	case inspect.StatusLost, inspect.StatusTwoHolders:
		return aboutLoss
	case inspect.StatusLeak:
		return aboutLeak
	}
	return aboutHold
}

type problemID struct {
	subject subject
	name    string // the key, or the pattern of a leak, whose alarm passes from lock to lock
}

type problem struct {
	metrics.Problem // as it was last seen
	subject         subject
	since           time.Time
	statusSince     time.Time
	seenAt          time.Time
	seenInPoll      int
	largestLeak     int

	logged []inspect.Status
	// identity has the fields of its worst line that the line about its end repeats.
	identity []slog.Attr
	// isDeferred says that its line found no room, and was counted.
	isDeferred bool
}

// Observe takes in the next snapshot, with its problems.
func (g *Log) Observe(s *inspect.Snapshot, problems []metrics.Problem) {
	g.polls++
	g.out.advance(s.At)
	var due []*problem
	for _, seen := range problems {
		p := g.follow(seen, s.At)
		g.addToSeries(p, s.At)
		if p.isDue(s.At) && (!p.isDeferred || g.out.hasRoomForDeferred()) {
			due = append(due, p)
		}
	}
	g.endProblems(s)
	g.followLeaders(s)
	g.logWorstFirst(s, due)
	g.followSeries(s, s.At.Sub(g.polledAt))
	g.out.reportOmitted(s.At)
	g.polledAt = s.At
}

// Close writes the count of the last problems that have no line.
func (g *Log) Close(now time.Time) { g.out.writeOmitted(now) }

func (g *Log) follow(seen metrics.Problem, now time.Time) *problem {
	id := problemID{subjectOf(seen.Status), cmp.Or(seen.Leak, seen.Lock.ID.Key)}
	p := g.problems[id]
	if p == nil {
		p = &problem{subject: id.subject, since: now}
		g.problems[id] = p
	}
	if p.Status != seen.Status {
		p.statusSince = now
	}
	p.Problem = seen
	p.seenAt = now
	p.seenInPoll = g.polls
	p.largestLeak = max(p.largestLeak, seen.LeakSize)
	return p
}

// isDue reports whether the present status needs a line. Each gets only one, however often it returns.
func (p *problem) isDue(now time.Time) bool {
	switch {
	case slices.Contains(p.logged, p.Status):
		return false
	case p.subject == aboutLoss:
		return true
	case len(p.logged) == 0:
		return p.IsPastLimit || now.Sub(p.since) >= minDuration
	}
	return now.Sub(p.statusSince) >= minDuration
}

func (g *Log) logWorstFirst(s *inspect.Snapshot, due []*problem) {
	slices.SortFunc(due, func(a, b *problem) int {
		if a.Status != b.Status {
			return cmp.Compare(a.Status.Rank(), b.Status.Rank())
		}
		return strings.Compare(a.Lock.ID.Key, b.Lock.ID.Key)
	})
	for _, p := range due {
		if !g.out.admits(&p.isDeferred) {
			continue
		}
		identity, details := p.describe(s)
		if g.out.writeStart(s.At, slices.Concat(identity, details), &p.isDeferred) {
			p.markLogged(identity)
		}
	}
}

func (p *problem) markLogged(identity []slog.Attr) {
	isWorse := func(s inspect.Status) bool { return s.Rank() < p.Status.Rank() }
	if !slices.ContainsFunc(p.logged, isWorse) {
		p.identity = identity
	}
	p.logged = append(p.logged, p.Status)
}

// endProblems drops those that the snapshot lacks, unless it cannot show them.
func (g *Log) endProblems(s *inspect.Snapshot) {
	var missing []problemID
	inOutage := s.Target.Up() < s.Target.Needed()
	locks := make(map[string]*inspect.Lock)
	for id, p := range g.problems {
		switch {
		case p.seenInPoll == g.polls, !metrics.IsScanned(s, p.Lock):
		case len(p.logged) == 0 && !inOutage: // such problems pass all the time, and must not cost a search
			delete(g.problems, id)
		default:
			missing = append(missing, id)
			locks[p.Lock.ID.Key] = nil
		}
	}
	findLocks(s, locks)

	slices.SortFunc(missing, func(a, b problemID) int { return strings.Compare(a.name, b.name) })
	for _, id := range missing {
		p := g.problems[id]
		l := locks[p.Lock.ID.Key]
		if p.mayContinue(l, inOutage) {
			continue
		}
		delete(g.problems, id)
		if len(p.logged) > 0 {
			g.out.writeEnd(s.At, slices.Concat(p.identity, p.describeEnd(s, l)))
		}
	}
}

// findLocks fills in the locks of these keys.
func findLocks(s *inspect.Snapshot, byKey map[string]*inspect.Lock) {
	if len(byKey) == 0 {
		return
	}
	for _, l := range s.Locks {
		_, isWanted := byKey[l.ID.Key]
		if isWanted {
			byKey[l.ID.Key] = l
		}
	}
}

// mayContinue reports whether the problem may only be hidden, by an outage or a worse status. l is nil if it is not listed.
func (p *problem) mayContinue(l *inspect.Lock, inOutage bool) bool {
	if l == nil {
		return inOutage
	}
	isUnread := l.Status().Name == inspect.StatusUnknown
	return isUnread || p.subject == aboutLoss && l.Retaken() && l.Status().Problem()
}
