package judge

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// This file decides whether stated leaders are missing, and since when.

// LeaderGrace is for how long a missing leader is only a suspect.
const LeaderGrace = holds.LeaderGrace

// maxLapsed bounds [Leadership.Lapsed].
const maxLapsed = 20

// Leadership compares the locks of a statement about leaders with their stated number.
type Leadership struct {
	Glob string
	// Stated is how many locks should be held and renewed, and Leading how many are.
	Stated, Leading int
	// Lapsed has some of the locks that are held, but whose renewals have stopped.
	Lapsed []LapsedLeader
	// MissingSince is since when too few have been leading, or zero. It leaves out the time in which that could not be
	// checked. With MissingIsMinimum they were already missing at the first check.
	MissingSince     time.Time
	MissingIsMinimum bool
	// Unread says that the locks that could not be read may be the missing ones. Leading and MissingSince
	// then continue the last check, so that an outage neither raises nor ends an alarm.
	Unread bool
	// Unwatched is for [Memory.Leaders]: the time since the other process's last check, which MissingSince
	// leaves out. It does count for a lapsed lock, whose unchanged expiry shows that no client renewed it meanwhile.
	Unwatched time.Duration `json:"-"`
}

// LapsedLeader is a lock whose holder has stopped renewing it.
type LapsedLeader struct {
	Key    string
	Expiry time.Time
}

// IsMissing reports whether a leader is known to be missing now.
func (l Leadership) IsMissing() bool { return !l.MissingSince.IsZero() && !l.Unread }

// MissingFor is zero while no leader is missing. Pass the time of the Snapshot.
func (l Leadership) MissingFor(now time.Time) time.Duration {
	if l.MissingSince.IsZero() {
		return 0
	}
	return max(0, now.Sub(l.MissingSince))
}

// IsProblem reports whether a leader is known to be missing, and has been for [LeaderGrace].
func (l Leadership) IsProblem(now time.Time) bool {
	return l.IsMissing() && l.MissingFor(now) >= LeaderGrace
}

// LeaderCheck follows the stated leaders through the snapshots of one inspection.
type LeaderCheck struct {
	followed []followedLeaders
	earlier  func() []Leadership
	last     time.Time // of the last snapshot
}

type followedLeaders struct {
	statement  *Statement
	shown      Leadership
	wasFound   bool // some check has seen enough leaders
	isRecalled bool // what an earlier process knew is part of shown
	count      leaderCount
}

type leaderCount struct {
	leading, unread int
	lapsed          []LapsedLeader
}

// NewLeaderCheck follows the statements about leaders whose keys a scan for these globs finds. earlier is
// [Memory.Leaders].
func NewLeaderCheck(all Statements, match []string, earlier func() []Leadership) *LeaderCheck {
	c := &LeaderCheck{earlier: earlier}
	for i := range all {
		s := &all[i]
		if s.Leaders.Value > 0 && s.IsCoveredBy(match) {
			shown := Leadership{Glob: s.Glob, Stated: s.Leaders.Value}
			c.followed = append(c.followed, followedLeaders{statement: s, shown: shown})
		}
	}
	return c
}

// Reset forgets the locks that were counted. A Stream does not call it, since each of its snapshots has other locks.
func (c *LeaderCheck) Reset() {
	for i := range c.followed {
		c.followed[i].count = leaderCount{}
	}
}

// CountPending counts a key that was found, and is not in the snapshot yet.
func (c *LeaderCheck) CountPending(key string) {
	for i := range c.followed {
		if c.followed[i].statement.Matches(key) {
			c.followed[i].count.unread++
		}
	}
}

// Show counts the locks of a snapshot, which must have its nodes, and sets its Leaders.
func (c *LeaderCheck) Show(s *Snapshot) {
	if len(c.followed) == 0 {
		return
	}
	for _, l := range s.Locks {
		if l.Stated.IsLeader() {
			c.count(l)
		}
	}

	var elapsed time.Duration
	if !c.last.IsZero() {
		elapsed = s.At.Sub(c.last)
	}
	c.last = s.At
	// The process has slept or stalled, and a leader may have come and gone meanwhile.
	followsGap := elapsed > max(time.Minute, 3*s.Interval)
	for i := range c.followed {
		f := &c.followed[i]
		if followsGap || f.shown.Unread || !f.isReadable(s) {
			f.pause(elapsed)
		}
		f.update(s)
		if !f.wasFound && !f.isRecalled {
			f.recall(c.earlier())
		}
		s.Leaders = append(s.Leaders, f.shown)
	}
}

func (c *LeaderCheck) count(l *Lock) {
	for i := range c.followed {
		f := &c.followed[i]
		switch {
		case !f.statement.Matches(l.ID.Key):
		case l.State == Unknown:
			f.count.unread++
		case l.State != Held:
		case !l.lapsed:
			f.count.leading++
		case len(f.count.lapsed) < maxLapsed:
			f.count.lapsed = append(f.count.lapsed, LapsedLeader{l.ID.Key, l.Expiry.At})
		}
	}
}

// isReadable reports whether too few leaders in a snapshot would prove that one is missing. A whole key that is
// scanned for by its name is read in each poll, and so does not wait for the scan.
func (f *followedLeaders) isReadable(s *Snapshot) bool {
	_, isWhole := f.statement.Key()
	isReadByName := isWhole && s.Target.OnRedis() && slices.Contains(s.Scan.Match, f.statement.Pattern())
	isScanned := s.Scan.Passes > 0 && !s.Scan.Cut
	mayBeUnread := f.count.unread > 0 && f.count.leading+f.count.unread >= f.shown.Stated
	omitsLocks := slices.ContainsFunc(s.Findings, func(f NodeFinding) bool { return f.ID == evidence.FindingUnlistedLocks })
	return s.readsEnoughNodes() && (isScanned || isReadByName) && !mayBeUnread && !omitsLocks
}

// pause keeps a time without a check out of the time for which a leader has been missing.
func (f *followedLeaders) pause(elapsed time.Duration) {
	if !f.shown.MissingSince.IsZero() {
		f.shown.MissingSince = f.shown.MissingSince.Add(elapsed)
	}
}

func (f *followedLeaders) update(s *Snapshot) {
	l := &f.shown
	isComplete := f.count.leading >= l.Stated
	wasUnread := l.Unread
	l.Unread = !isComplete && !f.isReadable(s)
	if l.Unread {
		return
	}

	l.Leading = f.count.leading
	l.Lapsed = slices.Clone(f.count.lapsed)
	switch {
	case isComplete:
		l.MissingSince = time.Time{}
		l.MissingIsMinimum = false
		f.wasFound = true
	case l.MissingSince.IsZero():
		l.MissingSince = s.At
		l.MissingIsMinimum = !f.wasFound || wasUnread
	}
}

// recall extends the time for which a leader has been missing by what another process has seen.
func (f *followedLeaders) recall(earlier []Leadership) {
	l := &f.shown
	for _, was := range earlier {
		isComparable := was.Glob == l.Glob && was.Stated <= l.Stated
		if isComparable && l.IsMissing() && !was.MissingSince.IsZero() && was.MissingSince.Before(l.MissingSince) {
			l.MissingSince = was.MissingSince
			l.MissingIsMinimum = was.MissingIsMinimum
			f.isRecalled = true
		}
	}
}
