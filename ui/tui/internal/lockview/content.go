package lockview

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/words"
)

// content says what the optional columns have to show. What was seen once stays set:
// a column that came and went with its content would move all others. Groups stay folded for a while in any case.
type content struct {
	groups, waiters, waitTimes, tracedWaiters, refused bool
	// namedHolders says that many holders have names, and holderMatters that a problem or a trace has named one.
	namedHolders, holderMatters bool
	// handovers says that a lock changes hands often.
	handovers bool
	// address is the width of the longest name of a traced client.
	address int
}

func (c content) or(o content) content {
	return content{
		c.groups || o.groups, c.waiters || o.waiters, c.waitTimes || o.waitTimes, c.tracedWaiters || o.tracedWaiters, c.refused || o.refused,
		c.namedHolders || o.namedHolders, c.holderMatters || o.holderMatters, c.handovers || o.handovers, max(c.address, o.address),
	}
}

func (r row) content() content {
	c := content{refused: r.refused() > 0}
	if g := r.group; g != nil {
		c.waiters = g.demand.waiters > 0 || g.demand.likely
		return c
	}
	l := r.lock
	c.waiters = l.Waiters.Known || l.LikelyAwaited() || words.LikelyWaiters(l) > 0 || l.TracedWithoutWaiters()
	c.waitTimes, c.tracedWaiters = l.Waiters.Known && !l.WaitersHeard(), l.WaitersHeard()
	c.holderMatters = l.Heard != nil && len(l.Heard.Holders) > 0 || l.Status().Problem() && hasNamedHolder(l)
	if l.Heard != nil {
		for _, client := range slices.Concat(l.Heard.Holders, l.Heard.Waiters) {
			c.address = max(c.address, text.Width(words.ClientHost(client)))
		}
	}
	return c
}

// noteContent adds what the rows on the screen have.
func (v *View) noteContent() {
	for _, r := range v.rowsBetween(v.Window()) {
		v.seen = v.seen.or(r.content())
	}
}

// NoteHandovers passes the locks on the screen to h, and adds the column of rates once a lock changes hands often.
func (v *View) NoteHandovers(h *screen.Handovers, at time.Time) {
	h.Note(v.visibleLocks(), at)
	v.seen.handovers = v.seen.handovers || h.Rate(h.Busiest()).Often()
}

func (v *View) content() content {
	c := v.seen
	c.groups = len(v.groups) > 0
	c.namedHolders = c.namedHolders || len(v.measured) == 0 // an empty table has the column
	return c
}

// hasNamedHolder reports whether HOLDER says more about a lock than one token or constant.
func hasNamedHolder(l *inspect.Lock) bool {
	o, _ := l.Holder()
	_, traced := l.HeardHolder(o.Token)
	return o.Called() != "" || traced || l.Disputed() || len(l.Holders()) > 1 || words.InPlaceOfHolder(l, &o) != "" || l.Companion != nil
}

// holdersAreNamed reports whether that is so for a third of the locks.
func holdersAreNamed(rows []row) bool {
	locks, named := 0, 0
	for _, r := range rows {
		if r.lock != nil {
			locks++
			named += fn.If(hasNamedHolder(r.lock), 1, 0)
		}
	}
	return named > 0 && 3*named >= locks
}
