package problemlog

import (
	"log/slog"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/period"
)

// An alert counts the locks of a group, so it also fires on a series of problems that are each too short for a line.

// minExcess is by how much a group's time with such problems must exceed its time without. It is less than the minute
// for which an alert waits, and leaves room for the gaps that fall between two scrapes.
const minExcess = 30 * time.Second

type seriesID struct {
	subject period.Subject
	group   string
}

type series struct {
	since    time.Time
	seenAt   time.Time
	excess   time.Duration // at most minExcess
	problems int

	// example and hasLongProblem are about the present poll. A long problem has its own line.
	example        *period.Problem
	hasLongProblem bool

	// identity is nil until there is a line, and is repeated in the one about the end.
	identity   []slog.Attr
	isDeferred bool
}

// addToSeries leaves out a loss, which has its line at once, and the statuses that no alert counts.
func (g *Log) addToSeries(p *period.Problem, now time.Time) {
	if p.Subject == period.AboutLoss || p.Status.Name == inspect.StatusPartial || p.Status.Name == inspect.StatusUnknown {
		return
	}
	id := seriesID{p.Subject, p.Group}
	r := g.series[id]
	if r == nil {
		r = &series{since: now}
		g.series[id] = r
	}
	if p.IsEstablished {
		r.hasLongProblem = true
		return
	}
	r.example = p
	if p.From.Equal(now) {
		r.problems++
	}
}

// followSeries gives each series one line, with one of its locks, and one for its end.
func (g *Log) followSeries(s *inspect.Snapshot, sinceLastPoll time.Duration) {
	for id, r := range g.series {
		example := r.endPoll(s.At, sinceLastPoll)
		switch {
		case example == nil && r.excess <= 0:
			delete(g.series, id)
			if r.identity != nil {
				g.out.writeEnd(s.At, slices.Concat(r.identity, r.describeEnd()))
			}
		case r.identity == nil && r.excess == minExcess && example != nil && g.out.admits(&r.isDeferred):
			identity, details := r.describe(example, s.At)
			if g.out.writeStart(s.At, slices.Concat(identity, details), &r.isDeferred) {
				r.identity = identity
			}
		}
	}
}

// endPoll returns one of the short problems of this poll, or nil if it has none that needs a line.
func (r *series) endPoll(now time.Time, sinceLastPoll time.Duration) (example *period.Problem) {
	if !r.hasLongProblem {
		example = r.example
	} else if r.identity == nil {
		r.excess = 0 // or the first seconds of long problems would add up
	}
	r.example = nil
	r.hasLongProblem = false
	if example == nil {
		r.excess -= sinceLastPoll
		return nil
	}
	r.seenAt = now
	if now.After(r.since) {
		r.excess = min(r.excess+sinceLastPoll, minExcess)
	}
	return example
}
