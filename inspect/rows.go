package inspect

import (
	"slices"
	"time"
)

// outlook is what rows depend on beside the samples.
type outlook struct {
	layout   *Layout
	interval time.Duration
	nodes    []nodeOutlook
}

type nodeOutlook struct {
	state   NodeState
	answers bool
	clock   bool
	err     string
	master  string
}

func (t *turns) outlook(interval time.Duration) outlook {
	o := outlook{layout: t.layout, interval: interval}
	for _, m := range t.members {
		o.nodes = append(o.nodes, nodeOutlook{m.status.State, m.answers(), m.status.ClockOffset.Known, m.status.Error, m.master})
	}
	return o
}

func (o outlook) equal(p outlook) bool {
	return o.layout == p.layout && o.interval == p.interval && slices.Equal(o.nodes, p.nodes)
}

// nextChange is when time alone may change what a lock shows, zero for never. ask
// is set where the nodes must be asked before it is believed: a lock that
// runs out may have been renewed.
func (c *Case) nextChange() (due time.Time, ask bool) {
	tr, l := c.track, c.lock
	sooner := func(at time.Time, first bool) {
		if at.After(c.now) && (due.IsZero() || at.Before(due)) {
			due, ask = at, first
		}
	}
	switch {
	case l.State == Expired:
		sooner(tr.goneAt.time().Add(c.Tombstone), false)
		return due, ask
	case tr.firstSeen == momentOf(c.now):
		// From the next moment on it has been held for some time at least.
		return c.now.Add(1), false
	case l.State == Held:
		sooner(l.HeldSince.Add(c.StuckAfter), false)
	}
	if end := l.Expiry.At; !end.IsZero() {
		sooner(end, true)
		sooner(end.Add(-drift(l.FullTTL)-expiringBelow(l.FullTTL, tr.samples)), true)
		sooner(end.Add(-longLife), false) // see the finding wrong-unit
	}
	if l.State == Held {
		c.remarks(func(at time.Time) { sooner(at, false) })
	}
	return due, ask
}

// runsLow reports whether an answer that comes at a moment and tells nothing new has
// a lock flagged as expiring that is not.
func (tr *track) runsLow(l *Lock, at time.Time) bool {
	if l.State != Held || l.Expiry.At.IsZero() || l.Has(Expiring) {
		return false
	}
	return !at.Before(l.Expiry.At.Add(-drift(l.FullTTL) - expiringBelow(l.FullTTL, tr.samples)))
}

// merge puts together the list of a snapshot: the one before without the locks that
// are gone from it, and with fresh ones. All of them are sorted but gone, which is
// part of before; and so is what is returned, a new slice.
func merge(before, gone, fresh []*Lock) []*Lock {
	out := make([]*Lock, 0, len(before)+len(fresh))
	places := make([]int, len(gone))
	for n, l := range gone {
		places[n], _ = slices.BinarySearchFunc(before, l, compareLocks)
	}
	slices.Sort(places)
	from := 0
	upTo := func(end int) {
		out = append(out, before[from:end]...)
		from = end
	}
	for len(places) > 0 || len(fresh) > 0 {
		next := len(before)
		if len(fresh) > 0 {
			next, _ = slices.BinarySearchFunc(before[from:], fresh[0], compareLocks)
			next += from
		}
		if len(places) > 0 && places[0] <= next {
			upTo(places[0])
			places, from = places[1:], from+1
			continue
		}
		upTo(next)
		out, fresh = append(out, fresh[0]), fresh[1:]
	}
	upTo(len(before))
	return out
}

// dues is a heap of the keys that time changes, the next one on top.
type dues []*knownKey

func (d dues) Len() int           { return len(d) }
func (d dues) Less(a, b int) bool { return d[a].turn.due < d[b].turn.due }
func (d dues) Swap(a, b int) {
	d[a], d[b] = d[b], d[a]
	d[a].turn.at, d[b].turn.at = int32(a+1), int32(b+1)
}
func (d *dues) Push(x any) {
	k := x.(*knownKey)
	k.turn.at = int32(len(*d) + 1)
	*d = append(*d, k)
}
func (d *dues) Pop() any {
	last := len(*d) - 1
	k := (*d)[last]
	(*d)[last] = nil
	*d, k.turn.at = (*d)[:last], 0
	return k
}
