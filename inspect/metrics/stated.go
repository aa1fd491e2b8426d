package metrics

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// This file counts the locks of each statement, and statedseries.go exports the result.
//
// A verdict is left out while the exporter cannot tell, and the alerts go by the last one. So an outage or a restart
// neither raises nor resolves them.

// statedTally is what the locks of one statement add up to. Each statement has one, whatever the bound on groups is.
type statedTally struct {
	inspect.Statement
	isRead           bool // enough nodes were scanned for the counts to be known
	held, ageUnknown int
	unreadable       int
	unproven         int // leaders that may have stopped renewing before the exporter started
	pastLimit        int
	oldest           inspect.Maybe[time.Duration]
	leading          inspect.Maybe[int]
	lastSeen         time.Time // when one of its locks was last held, or zero

	overdue, missing inspect.Maybe[int] // the verdicts
}

// statedVerdicts remembers, by glob, which statements have had a verdict. Until then, a problem that the exporter's
// previous run knew may only seem to be over.
type statedVerdicts struct {
	began            time.Time
	overdue, missing map[string]bool
	lastSeen         map[string]time.Time
}

// count adds the statements of a snapshot to its tally.
func (v *statedVerdicts) count(t *tally, s *inspect.Snapshot, groupOf func(name string) string) {
	if len(s.Statements) == 0 {
		return
	}
	if v.began.IsZero() {
		*v = statedVerdicts{began: s.At, overdue: make(map[string]bool), missing: make(map[string]bool)}
		v.lastSeen = make(map[string]time.Time)
	}
	t.stated = make(map[string]*statedTally)
	t.statedProblems = make(map[problem]int)
	for _, statement := range s.Statements {
		t.stated[statement.Glob] = &statedTally{Statement: statement, isRead: isRead(s), lastSeen: v.lastSeen[statement.Glob]}
	}

	for _, l := range s.Locks {
		if l.Stated == nil || t.stated[l.Stated.Glob] == nil || !s.Watched(l) {
			continue
		}
		one := t.stated[l.Stated.Glob]
		one.add(l, s.At)
		if leaders := t.stated[l.Stated.LeaderGlob]; leaders != nil {
			leaders.count(l, s.At) // its limit does not apply
		}
		if l.Stated.IsLeader() && v.isUnproven(l) {
			t.countUnproven(l, s.Leaders)
		}
		isMissing := isMissingLeader(l, s.Leaders)
		isOverdue := l.IsPastLimit(s.At) && !isMissing
		if isOverdue {
			one.pastLimit++
		}
		if (isOverdue || isMissing) && l.Status().Problem() {
			t.statedProblems[problem{groupOf(resource(l.ID.Key)), l.Status()}]++
		}
	}

	for _, one := range t.stated {
		v.decideOverdue(one, s)
		v.lastSeen[one.Glob] = one.lastSeen
	}
	for _, leaders := range s.Leaders {
		one := t.stated[leaders.Glob]
		if one != nil && !leaders.Unread {
			one.leading = inspect.Known(leaders.Leading)
			v.decideMissing(one, leaders, s.At)
		}
	}
}

// count notes that the statement has a lock. One that is gone counts as seen, since a snapshot may have no more of a short hold.
func (one *statedTally) count(l *inspect.Lock, now time.Time) {
	seen := now
	if l.State == inspect.Expired {
		seen = l.GoneAt
	}
	if seen.After(one.lastSeen) {
		one.lastSeen = seen
	}
	if l.State == inspect.Held {
		one.held++
	}
}

// add is count for the statement that has the lock's limit.
func (one *statedTally) add(l *inspect.Lock, now time.Time) {
	one.count(l, now)
	if l.Is(string(inspect.Unknown), now) {
		one.unreadable++
	}
	if l.State != inspect.Held {
		return
	}
	if l.Standing(now) == inspect.AgeUnknown {
		one.ageUnknown++
	}
	if !l.HeldSince.IsZero() {
		one.oldest = inspect.Known(max(one.oldest.Value, now.Sub(l.HeldSince)))
	}
}

// isMissingLeader reports whether a lock's holder has stopped renewing it, and no other leader makes up for that.
func isMissingLeader(l *inspect.Lock, all []inspect.Leadership) bool {
	return l.Lapsed() && slices.ContainsFunc(all, func(leaders inspect.Leadership) bool {
		return leaders.Glob == l.Stated.GlobOfLeaders() && !leaders.MissingSince.IsZero()
	})
}

// isUnproven reports whether a lock counts as a leader only because no renewal is overdue yet.
func (v *statedVerdicts) isUnproven(l *inspect.Lock) bool {
	needsRenewals := l.State == inspect.Held && !l.Expiry.At.IsZero()
	wasSeenAcquired := !l.HeldIsMinimum && l.HeldSince.After(v.began)
	wasSeenRenewed := l.Renewals > 0 && l.LastRenewal.After(v.began)
	return needsRenewals && !l.Lapsed() && !wasSeenRenewed && !wasSeenAcquired
}

// countUnproven goes through all statements, since a leader counts for each one that matches.
func (t *tally) countUnproven(l *inspect.Lock, all []inspect.Leadership) {
	for _, leaders := range all {
		one := t.stated[leaders.Glob]
		if one != nil && one.Matches(l.ID.Key) {
			one.unproven++
		}
	}
}

func (v *statedVerdicts) decideOverdue(one *statedTally, s *inspect.Snapshot) {
	_, isLimited := one.Limit()
	knowsEarlierHolds := v.overdue[one.Glob] || !s.Blind() && one.ageUnknown == 0
	isClear := one.isRead && one.unreadable == 0 && knowsEarlierHolds
	if isLimited && (one.pastLimit > 0 || isClear) {
		one.overdue = inspect.Known(one.pastLimit)
		v.overdue[one.Glob] = true
	}
}

func (v *statedVerdicts) decideMissing(one *statedTally, leaders inspect.Leadership, now time.Time) {
	areProven := leaders.Leading-one.unproven >= leaders.Stated
	switch {
	case leaders.IsProblem(now):
		one.missing = inspect.Known(leaders.Stated - leaders.Leading)
	case areProven || v.missing[one.Glob]:
		one.missing = inspect.Known(0)
	default:
		return
	}
	v.missing[one.Glob] = true
}

// StatedLastSeen returns, by the glob of each statement and by its mask, when one of its locks was last held. That is
// zero if none was seen.
func (c *Collector) StatedLastSeen() map[string]time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	seen := make(map[string]time.Time)
	for glob, one := range c.tally.stated {
		seen[glob] = one.lastSeen
		seen[dialect.MaskGlob(glob)] = one.lastSeen
	}
	return seen
}
