package diagnosis

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// leak describes the locks of one group that were acquired and never released. A survey reports them together as one
// problem, even if some of them also raise their own alarm because clients wait for them.
type leak struct {
	group          string
	size           int
	wanted         []string // the keys that clients want
	oldest, newest Case
	mostWanted     Case
	holders        leakHolders
	// worst is the most harmful lock, which gives the leak its place among the problems.
	worst Case
	// mayBeLarger says that size is a lower bound: some keys were not read, or some holds are too new to classify.
	mayBeLarger bool
}

// mayBeLeaked reports whether a lock would count as part of a leak, if its group has a leak. A stuck lock that is still
// renewed, or whose clients have a harmful bug, stays a separate problem, since releasing the leak would not solve it.
func (c Case) mayBeLeaked() bool {
	hasOtherCause := c.Holder.Renewal == inspect.RenewalOnTime || c.harmfulBug() != nil
	hasLeakStatus := c.LeadsLeak() || c.Hold.Name == inspect.StatusLeaked
	return hasLeakStatus || c.isStuck() && !hasOtherCause
}

func (k *leak) add(c Case) {
	k.size++
	k.holders.add(c.Lock)
	if c.Demand.Any() {
		k.wanted = append(k.wanted, c.Lock.ID.Key)
	}
	if c.Demand.Compare(k.mostWanted.Demand) < 0 {
		k.mostWanted = c
	}
	if Compare(c, k.worst) < 0 {
		k.worst = c
	}
	switch since := c.Age.Since(); {
	case since.IsZero():
	case since.Before(k.oldest.Age.Since()):
		k.oldest = c
	case since.After(k.newest.Age.Since()):
		k.newest = c
	}
}

// joinLeaks collects the locks of each leak, and links each problem to its leak. It removes the suspects that a leak
// already counts. A group has a leak only if one of its problems leads it.
func (s *Survey) joinLeaks(assess func(*inspect.Lock) inspect.Assessment) {
	s.leaks = make(map[string]*leak)
	hasUnreadKeys := !s.isScanned() || s.Scan.Pending+s.Scan.Unread+s.Scan.Capped > 0 || s.NodeTrouble
	for _, c := range s.Problems {
		if c.LeadsLeak() {
			group := s.groupOf(c.Lock)
			s.leaks[group] = &leak{
				group: group, oldest: *c, newest: *c, worst: *c,
				holders: make(leakHolders), mayBeLarger: hasUnreadKeys,
			}
		}
	}
	if len(s.leaks) == 0 {
		return
	}

	for _, l := range s.Locks {
		c := newCase(l, assess(l), s.At)
		k := s.leaks[s.groupOf(l)]
		switch {
		case k == nil:
		case c.mayBeLeaked():
			k.add(c)
		case l.State == inspect.Held && c.Age.Earliest.IsZero() && !c.Holder.Alive():
			k.mayBeLarger = true
		}
	}
	for _, c := range s.Problems {
		c.leak = s.leakOf(*c)
	}
	if s.Cause != nil {
		s.Cause.leak = s.leakOf(*s.Cause)
	}
	s.Suspects = slices.DeleteFunc(s.Suspects, func(c *Case) bool { return s.leakOf(*c) != nil })
}

// leakOf returns the leak that c's lock is part of, or nil.
func (s *Survey) leakOf(c Case) *leak {
	if !c.mayBeLeaked() {
		return nil
	}
	return s.leaks[s.groupOf(c.Lock)]
}

// LeadsLeak reports whether the lock represents a leak. Its status is then LEAK, unless an exporter has a worse one.
func (c Case) LeadsLeak() bool { return c.Hold.Name == inspect.StatusLeak || hasHiddenLeak(c.Lock) }

func hasHiddenLeak(l *inspect.Lock) bool {
	return l.HasReportedStatus() && l.WithoutReportedProblem().HoldStatus().Name == inspect.StatusLeak
}

// FollowsLeak reports whether the lock is part of a leak, but is not the one that represents it in an answer.
func (c Case) FollowsLeak() bool { return c.leak != nil && !c.LeadsLeak() }

// LeakGroup returns the key pattern of the leak that the lock is part of, or "" if the lock is in no leak.
func (c Case) LeakGroup() string {
	if c.leak == nil {
		return ""
	}
	return c.leak.group
}

// LeakSize is the number of locks in this lock's leak, or 0 if it has none.
func (c Case) LeakSize() int {
	if c.leak == nil {
		return 0
	}
	return c.leak.size
}

// RankedAs returns the case to compare in place of c when a list is sorted. That is the most harmful lock of c's leak,
// or c itself if c is in no leak.
func (c Case) RankedAs() Case {
	if c.leak == nil {
		return c
	}
	return c.leak.worst
}

// leakEvidence is the evidence about a whole leak. It does not quote the leak's finding, since the two numbers of locks
// could disagree: the verdict includes the leaked locks that clients wait for, and the finding does not.
func (c explainedLock) leakEvidence() []Fact {
	k := c.leak
	var waiting, rate, lastRelease text.Safe
	if len(k.wanted) > 0 {
		waiting = "clients want " + text.Some(k.wanted, 2, c.Voice.Key)
	}
	first, last := k.oldest.Age.Since(), k.newest.Age.Since()
	if !first.IsZero() && last.Sub(first) >= time.Second {
		interval := text.Brief(last.Sub(first) / time.Duration(k.size-1))
		rate = onlyIf(k.mayBeLarger, "at least ") + "one every " + interval + ", over " + text.Brief(last.Sub(first))
	}
	g := c.Snapshot.Groups.Of(c.Lock.ID.Key)
	if g != nil && !g.LastRelease.IsZero() && g.LastRelease.Before(last) {
		lastRelease = "no release was seen since " + c.minute(g.LastRelease)
	}

	c.Case = k.oldest
	return []Fact{
		{AboutOldest, c.Voice.Key(c.Lock.ID.Key) + ", held " + words.Held(c.Lock, c.now)},
		{AboutHolder, k.holders.shared(k.size)},
		{AboutWaiting, waiting},
		{AboutUsually, c.usually()},
		{AboutLeaked, words.Join("; ", rate, lastRelease)},
		{AboutExpires, c.expires()},
	}
}

// CountInLeaks takes locks that were left out of the survey's snapshot, and adds the leaked ones to their groups'
// leaks. There may be very many. To save time, a lock with the status LEAKED only increases the leak's counts and is
// not assessed, unless it would become the leak's oldest or newest hold.
func (s *Survey) CountInLeaks(omitted []*inspect.Lock) {
	if len(s.leaks) == 0 {
		return
	}
	for _, l := range omitted {
		k := s.leaks[s.groupOf(l)]
		if k == nil {
			continue
		}
		if l.HoldStatus().Name == inspect.StatusLeaked && k.spans(l.Age(s.At).Since()) {
			k.size++
			k.holders.add(l)
			continue
		}
		c := Of(&s.Snapshot, l)
		if c.mayBeLeaked() {
			k.add(c)
		}
	}
}

// spans reports whether since lies between the starts of the leak's oldest and newest holds, inclusive.
func (k *leak) spans(since time.Time) bool {
	return !since.Before(k.oldest.Age.Since()) && !since.After(k.newest.Age.Since())
}

// leakHolders counts the locks of a leak by the name of their holder, or else by its traced host.
type leakHolders map[string]int

func (counts leakHolders) add(l *inspect.Lock) {
	const most = 100 // bounds the map, since each lock may have a different holder
	if len(l.Owners) == 0 {
		return
	}
	name, host := lockdesc.NameAndHost(l, &l.Owners[0])
	if name != "" && counts[name] == 0 && !lockdesc.HoldersOf(l).NameAProcess() {
		name = ""
	}
	holder := cmp.Or(name, host)
	hasRoom := counts[holder] > 0 || len(counts) < most
	if holder != "" && hasRoom {
		counts[holder]++
	}
}

// shared names the client that holds more than half of a leak of this size, or is "".
func (counts leakHolders) shared(size int) text.Safe {
	for holder, n := range counts {
		if 2*n > size {
			return text.Clean(holder) + " (" + text.Count(n) + " of " + text.Count(size) + " locks)"
		}
	}
	return ""
}
