package release

import (
	"cmp"
	"math"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/timeorder"
)

const (
	// MaxNamed is how many locks are named for each reason.
	MaxNamed = 5
	// MaxSuggested is for how many locks a release by key is suggested.
	MaxSuggested = 3
)

// Omissions are the locks that a list has left out. They may be millions, so it counts all and keeps
// only the most wanted.
type Omissions struct{ byReason [NumReasons]Omission }

// Omission is the locks that were left out for one reason.
type Omission struct {
	Why   Reason
	Count int
	Named []Omitted // the most wanted first
}

// Omitted is one of those locks.
type Omitted struct {
	Lock   *inspect.Lock
	Demand inspect.Demand
}

// compare orders the most wanted lock first. All that one read shows of a waiter that retries is a short idle time.
func (a Omitted) compare(b Omitted) int {
	return cmp.Or(
		a.Demand.Compare(b.Demand),
		cmp.Compare(a.idle(), b.idle()),
		cmp.Compare(a.Lock.ID.Key, b.Lock.ID.Key),
	)
}

func (a Omitted) idle() time.Duration {
	if !a.Lock.Idle.Known {
		return math.MaxInt64
	}
	return a.Lock.Idle.Value.Truncate(time.Second)
}

// Add counts a lock. It copies what it keeps.
func (o *Omissions) Add(l *inspect.Lock, why Reason) {
	o.byReason[why].Why = why
	o.byReason[why].Count++
	o.byReason[why].name(Omitted{l, l.Demand()})
}

// Update takes a later read of a lock that was added. polled says that a client keeps accessing its unchanged key.
func (o *Omissions) Update(l *inspect.Lock, why Reason, polled bool) {
	group := &o.byReason[why]
	updated := Omitted{l, l.Demand()}
	updated.Demand.Polled = polled
	group.Named = slices.DeleteFunc(group.Named, func(one Omitted) bool { return one.Lock.ID == l.ID })
	group.name(updated)
}

func (g *Omission) name(one Omitted) {
	at, _ := slices.BinarySearchFunc(g.Named, one, Omitted.compare)
	if at < MaxNamed {
		g.Named = slices.Insert(g.Named, at, Omitted{Detached(one.Lock), one.Demand})
		g.Named = g.Named[:min(len(g.Named), MaxNamed)]
	}
}

// Clone returns a copy that can be added to.
func (o *Omissions) Clone() Omissions {
	clone := *o
	for why := range clone.byReason {
		clone.byReason[why].Named = slices.Clone(o.byReason[why].Named)
	}
	return clone
}

// ByReason returns the reasons that occur, first those of locks with waiters.
func (o *Omissions) ByReason() []Omission {
	groups := slices.DeleteFunc(slices.Clone(o.byReason[:]), func(g Omission) bool { return g.Count == 0 })
	slices.SortStableFunc(groups, func(a, b Omission) int { return a.Named[0].Demand.Compare(b.Named[0].Demand) })
	return groups
}

// Undecided combines the locks whose reason is [Reason.Undecided]. Its Why is not set.
func (o *Omissions) Undecided() (all Omission) {
	for _, g := range o.byReason {
		if g.Why.Undecided() {
			all.Count += g.Count
			for _, one := range g.Named {
				all.name(one)
			}
		}
	}
	return all
}

// Suggested returns the few locks for which to suggest a release by key. One without a sign that it is stuck looks
// just like a hold that began a moment ago.
func (g Omission) Suggested() []Omitted {
	suspects := slices.DeleteFunc(slices.Clone(g.Named), func(one Omitted) bool { return !one.mayBeStuck() })
	return suspects[:min(len(suspects), MaxSuggested)]
}

func (a Omitted) mayBeStuck() bool {
	var readAt time.Time
	for _, c := range a.Lock.Copies {
		readAt = timeorder.Later(readAt, c.SampledAt)
	}
	return a.Lock.Overdue() || a.Demand.Any() && !isRecent(a.Lock, readAt)
}

// Detached copies a lock of a Stream, which reuses its memory and that of two of its lists.
func Detached(l *inspect.Lock) *inspect.Lock {
	kept := *l
	kept.Owners = slices.Clone(l.Owners)
	kept.Copies = slices.Clone(l.Copies)
	return &kept
}
