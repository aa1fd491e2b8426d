package inspect

import (
	"container/heap"
	"slices"
	"time"
)

// rows is what a Watch keeps of the last snapshot, so that the next one only has
// to judge those locks anew of which something is new.
type rows struct {
	kept   bool      // they are kept at all
	began  time.Time // when all keys were judged anew
	behind bool      // all are to be judged anew, in a snapshot that follows at once
	dues   dues
	seen   outlook
	counts []int // locks on each member, and of those the ones it does not let us ask about; nil before the first snapshot
	barred []int
	// elsewhere counts the keys of which another server of a cluster has the word.
	elsewhere int
}

// row is what a snapshot's other parts got from one key, and when time alone
// changes what it shows.
type row struct {
	on   []presence // by voter, present for what counts as there; nil while it is not counted
	few  [fewNodes]presence
	base int32
	at   int32         // in the heap, -1 if it is not
	due  time.Duration // after rows.began
	ask  bool          // the nodes are to be asked first then
}

// outlook is what rows depend on beside the samples.
type outlook struct {
	layout   *layout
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

func (s *session) outlook(interval time.Duration) outlook {
	o := outlook{layout: s.layout, interval: interval}
	for _, m := range s.members {
		m.master = s.masterOf(m)
		o.nodes = append(o.nodes, nodeOutlook{m.status.State, m.answers(), m.status.ClockOffset.Known, m.status.Error, m.master})
	}
	return o
}

func (o outlook) equal(p outlook) bool {
	return o.layout == p.layout && o.interval == p.interval && slices.Equal(o.nodes, p.nodes)
}

// begin readies the rows for a snapshot. It returns the keys that are to be
// judged, and all if that is every key. Judging very many takes so long that a
// node's fall or return is told first, with the locks on screen, and the others
// are left for a snapshot that follows at once. s.mu is held.
func (s *session) begin(now time.Time, interval time.Duration) (work []*knownKey, all bool) {
	r := &s.rows
	seen := s.outlook(interval)
	fresh := !r.kept || r.counts == nil || seen.layout != r.seen.layout
	switch {
	case !fresh && seen.equal(r.seen):
	case !fresh && !r.behind && len(s.known) > everyLook:
		r.behind = true
		s.onScreen(s.mark)
	default:
		barred, elsewhere := make([]int, len(s.members)), 0
		if s.order != nil { // of keys that the Stream has handed on and forgotten
			copy(barred, r.barred)
			elsewhere = r.elsewhere
		}
		*r = rows{kept: r.kept, began: now, seen: seen, counts: make([]int, len(s.members)), barred: barred, elsewhere: elsewhere}
		for _, k := range s.known {
			k.row, k.lock, k.news = row{at: -1}, nil, false
		}
		s.news, s.repeated = nil, nil
		return s.everything(), true
	}
	for len(r.dues) > 0 && r.dues[0].row.due <= now.Sub(r.began) {
		k := heap.Pop(&r.dues).(*knownKey)
		s.mark(k)
		if k.row.ask {
			s.rotation.hurry(k)
		}
	}
	for key := range s.folds.orphans {
		s.mark(s.known[key])
	}
	for n := 0; n < len(s.news); n++ {
		if lock, part := s.folds.partOf[s.news[n].key]; part {
			s.mark(s.known[lock])
		}
	}
	work, s.news = s.news, nil
	for _, k := range work {
		k.news = false
	}
	return work, false
}

// clear takes a key's row out of the counts.
func (r *rows) clear(k *knownKey) {
	r.count(&k.row, -1)
	if k.row.at >= 0 {
		heap.Remove(&r.dues, int(k.row.at))
	}
	k.row.on = nil
}

// enter records where a key is.
func (b *rows) enter(k *knownKey, base int, ballots Ballots) {
	one := &k.row
	if one.on = one.few[:]; len(ballots) > fewNodes {
		one.on = make([]presence, len(ballots))
	}
	one.base, one.on = int32(base), one.on[:len(ballots)]
	clear(one.on)
	for n, reply := range ballots {
		if !reply.sampled {
			continue
		}
		one.on[n] = reply.sample.presence
		switch got := reply.sample.got; {
		case reply.sample.presence != forbidden:
		case !reply.answers:
			one.on[n] = present
		case got != nil && got.elsewhere:
			one.on[n] = elsewhere
		}
	}
	b.count(one, 1)
}

func (r *rows) count(one *row, by int) {
	if one.base < 0 {
		return
	}
	for n, there := range one.on {
		if there != absent {
			r.counts[int(one.base)+n] += by
		}
		switch there {
		case forbidden:
			r.barred[int(one.base)+n] += by
		case elsewhere:
			r.elsewhere += by
		}
	}
}

// schedule has a key judged anew at a moment, zero for never.
func (r *rows) schedule(k *knownKey, due time.Time, ask bool) {
	if !r.kept || due.IsZero() {
		return
	}
	k.row.due, k.row.ask = due.Sub(r.began), ask
	heap.Push(&r.dues, k)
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
func (d dues) Less(a, b int) bool { return d[a].row.due < d[b].row.due }
func (d dues) Swap(a, b int) {
	d[a], d[b] = d[b], d[a]
	d[a].row.at, d[b].row.at = int32(a), int32(b)
}
func (d *dues) Push(x any) {
	k := x.(*knownKey)
	k.row.at = int32(len(*d))
	*d = append(*d, k)
}
func (d *dues) Pop() any {
	last := len(*d) - 1
	k := (*d)[last]
	(*d)[last] = nil
	*d, k.row.at = (*d)[:last], -1
	return k
}
