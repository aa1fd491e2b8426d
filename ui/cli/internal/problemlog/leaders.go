package problemlog

import (
	"log/slog"
	"slices"
	"time"

	"dlock/inspect"
)

type missingLeader struct {
	since time.Time
	// last is the lock of the leader that went missing, or nil. It is long gone by the time of the line.
	last *inspect.Lock
	// identity is nil until there is a line, and is repeated in the one about the end.
	identity   []slog.Attr
	isDeferred bool
}

// followLeaders needs no delay of its own: a missing leader becomes a problem only after minutes.
func (g *Log) followLeaders(s *inspect.Snapshot) {
	for _, leaders := range s.Leaders {
		m := g.leaders[leaders.Glob]
		if m == nil && leaders.IsMissing() {
			m = &missingLeader{since: leaders.MissingSince, last: lastLeader(s, leaders)}
			g.leaders[leaders.Glob] = m
		}
		switch {
		case m == nil:
		case leaders.MissingSince.IsZero():
			delete(g.leaders, leaders.Glob)
			if m.identity != nil {
				g.out.writeEnd(s.At, slices.Concat(m.identity, m.describeEnd(newestLeader(s, leaders), s.At)))
			}
		case m.identity == nil && leaders.IsProblem(s.At) && g.out.admits(&m.isDeferred):
			identity, details := m.describe(leaders, s.At)
			if g.out.writeStart(s.At, slices.Concat(identity, details), &m.isDeferred) {
				m.identity = identity
			}
		}
	}
}

// locksOf returns the listed locks of a statement about leaders, also those that are gone.
func locksOf(s *inspect.Snapshot, leaders inspect.Leadership) (locks []*inspect.Lock) {
	statement := inspect.Statement{Glob: leaders.Glob}
	for _, l := range s.Locks {
		if l.Stated.IsLeader() && statement.Matches(l.ID.Key) {
			locks = append(locks, l)
		}
	}
	return locks
}

// lastLeader is a lock that is no longer renewed, or else the one that went last, or nil.
func lastLeader(s *inspect.Snapshot, leaders inspect.Leadership) (last *inspect.Lock) {
	for _, l := range locksOf(s, leaders) {
		if l.Lapsed() {
			return l
		}
		if l.State != inspect.Held && (last == nil || l.GoneAt.After(last.GoneAt)) {
			last = l
		}
	}
	return last
}

func newestLeader(s *inspect.Snapshot, leaders inspect.Leadership) (newest *inspect.Lock) {
	for _, l := range locksOf(s, leaders) {
		isLeading := l.State == inspect.Held && !l.Lapsed()
		if isLeading && (newest == nil || l.HeldSince.After(newest.HeldSince)) {
			newest = l
		}
	}
	return newest
}
