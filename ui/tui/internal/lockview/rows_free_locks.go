package lockview

import (
	"cmp"
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/tui/internal/fn"
)

// A lock keeps its row between two holds. Otherwise all rows below it would move up and down with each hold.

// mostFreeRows limits how many free locks keep a row. Otherwise keys that are locked only once would bury the held
// locks.
const mostFreeRows = 24

// WithFreeLocks adds to a snapshot the free locks that still have a row, but ended too long ago for the snapshot to
// list them.
func (v *View) WithFreeLocks(s inspect.Snapshot) inspect.Snapshot {
	passed := s.At.Sub(v.at)
	mayHaveMissedHolds := passed < 0 || passed > max(betweenHolds, 2*s.Interval) || s.Quorum().HidesAllLocks()
	if mayHaveMissedHolds || !v.folds() {
		return s
	}

	free := make(map[inspect.ID]*inspect.Lock)
	for _, l := range v.FreeLocks() {
		// A lock that consists of several keys may be held again without polling noticing it; only a scan would find
		// that hold. Such a lock must not be shown as free.
		mayBeHeld := len(dialect.Parts(l.ID.Key)) > 0 && !s.Scan.AsOf.IsZero()
		end := lockdesc.LastHold(l).End
		isRecent := s.At.Sub(end) < keepsRowFor && !end.Before(v.WorkloadBegan)
		if !mayBeHeld && l.ID.DB == s.Target.DB && isRecent {
			free[l.ID] = l
		}
	}
	for i := 0; i < len(s.Locks) && len(free) > 0; i++ {
		delete(free, s.Locks[i].ID)
	}

	s.Locks = slices.Clip(s.Locks) // makes the first Insert below copy the slice instead of changing the caller's
	for _, l := range free {
		kept := withoutDemand(*l)
		updateNodes(kept, s.Target.Nodes)
		at, _ := slices.BinarySearchFunc(s.Locks, kept, inspect.CompareLocks)
		s.Locks = slices.Insert(s.Locks, at, kept)
	}
	return s
}

// FreeLocks returns the ended locks on or near the screen, whose rows may be kept between holds. The caller must keep
// polling their keys, or a row would still say free after its lock is acquired again.
func (v *View) FreeLocks() (free []*inspect.Lock) {
	for _, r := range v.nearRows() {
		if r.lock != nil && (ended(r.lock) || isFreeAfterOverlap(r.lock)) {
			free = append(free, r.lock)
		}
	}
	return free
}

// isFreeAfterOverlap reports whether a lock is free, and had two holders at once. Only a trace detects that problem, so
// the snapshots, which come from polling, soon drop the lock, and the view must keep its row.
func isFreeAfterOverlap(l *inspect.Lock) bool {
	return l.State == inspect.Expired && l.Status().String() == string(inspect.StatusTwoHolders)
}

// withoutDemand returns a copy of a lock that snapshots no longer list, without its waiters and most findings, which
// are outdated. It keeps the lock's history, and the findings about bugs in how clients use the lock, which remain
// true.
func withoutDemand(l inspect.Lock) *inspect.Lock {
	l.TraceResult = nil
	l.Waiters = inspect.Maybe[int]{}
	l.WaiterList = nil
	l.Refused = 0
	l.Findings = slices.DeleteFunc(slices.Clone(l.Findings), func(f inspect.Finding) bool {
		return !evidence.KindOf(f.ID).Is(evidence.LockBug)
	})
	return &l
}

// updateNodes brings l.Copies up to date with the state of the nodes, for a lock that snapshots no longer list. A
// reachable node is taken not to have the key: the key is still polled, so the snapshot would list the lock if any node
// had it.
func updateNodes(l *inspect.Lock, nodes []inspect.NodeStatus) {
	l.Copies = slices.Clone(l.Copies)
	l.Votes.Unreachable = 0
	for i, last := range l.Copies {
		at := slices.IndexFunc(nodes, func(n inspect.NodeStatus) bool { return n.Name == last.Node })
		if at < 0 {
			continue
		}
		n := &nodes[at]
		answer := answerWithoutKey(n, last.Answer)
		if answer != last.Answer {
			l.Copies[i] = inspect.Copy{Node: n.Name, Answer: answer, Error: n.Error, SampledAt: n.SampledAt}
		}
		if !n.Up() {
			l.Votes.Unreachable++
		}
	}
}

func answerWithoutKey(n *inspect.NodeStatus, last inspect.Answer) inspect.Answer {
	switch {
	case n.State == inspect.NodeDenied:
		return inspect.AnswerDenied
	case !n.Up():
		return inspect.AnswerUnreachable
	case n.State == inspect.NodeReplica && last == inspect.AnswerReplica:
		return last
	case last == inspect.AnswerDenied: // an ACL may deny this key alone
		return last
	}
	return inspect.AnswerFree
}

// freeRows returns the indexes of up to [mostFreeRows] ended locks that keep their rows. It prefers locks that were
// held more than once, and then those that ended most recently.
func (f *folder) freeRows(s *inspect.Snapshot) (kept []int) {
	for i := range f.members.Values {
		m := &f.members.Values[i]
		mayKeepRow := m.over && m.certain && !m.group.folded
		if !mayKeepRow || s.At.Sub(lockdesc.LastHold(s.Locks[i]).End) >= keepsRowFor {
			continue
		}
		if m.group.row == nil || recurs(s, s.Locks[i]) { // most keys of a large group never come back
			kept = append(kept, i)
		}
	}

	slices.SortStableFunc(kept, func(i, j int) int {
		a, b := s.Locks[i], s.Locks[j]
		return cmp.Or(fn.TrueFirst(recurs(s, a), recurs(s, b)), b.GoneAt.Compare(a.GoneAt))
	})
	return kept[:min(len(kept), mostFreeRows)]
}

func recurs(s *inspect.Snapshot, l *inspect.Lock) bool {
	if l.Stats != nil && l.Stats.Holds > 1 || l.Traced != nil && len(l.Traced.Holds) > 1 {
		return true
	}
	stats := s.Groups.Of(l.ID.Key)
	return stats != nil && stats.Pattern == l.ID.Key && stats.Holds() > 1
}
