package lockview

import (
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/screen"
)

// sparseColumns may be empty in most rows.
var sparseColumns = []draw.ColumnID{waitersColumn, refusedColumn}

// usage says how many rows have had a value in a sparse column.
type usage uint8

const (
	unused usage = iota
	inFewRows
	inMostRows
)

// columnLasts is how long a sparse column still counts as [inMostRows] after it was last filled that well. nameLasts is
// how long LOCK and HOLDER stay wide after their longest name has left the screen.
const columnLasts, nameLasts = 15 * time.Second, 2 * time.Minute

// content records which kinds of data the visible rows have had so far, which decides the columns to show. A flag is
// never cleared: otherwise a column would appear and vanish with its data, and shift all other columns.
type content struct {
	use                      [numColumns]usage
	waitTimes, tracedWaiters bool
	// namedHolders says that at least a third of the locks had a holder with a name, rather than only a random token.
	// holderMatters says that a trace has identified a holder, or that a problem or a suspect had a named holder.
	namedHolders, holderMatters bool
	// address is the width of the longest name of a traced client.
	address int
	// soleHolder is the width of the longest holder name in [View.measured], counting only locks with exactly one
	// holder.
	soleHolder int
	// queuesFirst says that WAITERS and the TTL's bar get room before AGE does. It is copied from [Extras.QueuesFirst].
	queuesFirst bool
}

func (c content) or(o content) content {
	for i := range c.use {
		c.use[i] = max(c.use[i], o.use[i])
	}
	return content{
		use:           c.use,
		waitTimes:     c.waitTimes || o.waitTimes,
		tracedWaiters: c.tracedWaiters || o.tracedWaiters,
		namedHolders:  c.namedHolders || o.namedHolders,
		holderMatters: c.holderMatters || o.holderMatters,
		address:       max(c.address, o.address),
		soleHolder:    max(c.soleHolder, o.soleHolder),
	}
}

// fills reports whether the row has a value in a sparse column.
func (r row) fills(column draw.ColumnID) bool {
	l := r.lock
	switch {
	case column == refusedColumn:
		return r.refused() > 0
	case l == nil:
		return r.group.demand.waiters > 0 || r.group.demand.likely
	}
	exists := l.State != inspect.Expired
	waitersKnown := l.Waiters.Known || l.TracedWithoutWaiters()
	hasCount := l.Waiters.Value > 0 || exists && waitersKnown
	return hasCount || l.LikelyAwaited() || words.LikelyWaiters(l) > 0
}

func (r row) content() (c content) {
	l := r.lock
	if l == nil {
		return c
	}
	c.waitTimes = l.Waiters.Known && !l.WaitersAreTraced()
	c.tracedWaiters = l.WaitersAreTraced()
	hasTracedHolder := l.TraceResult != nil && len(l.TraceResult.Holders) > 0
	needsAttention := r.whyCase != nil || l.Status().Problem()
	c.holderMatters = hasTracedHolder || needsAttention && lockdesc.HoldersOf(l).AreNamed()

	showsAddresses := lockdesc.HoldersOf(l).First().Identity != lockdesc.ByName || l.WaitersAreTraced()
	if l.TraceResult != nil && showsAddresses {
		for _, client := range slices.Concat(l.TraceResult.Holders, l.TraceResult.Waiters) {
			c.address = max(c.address, text.Width(words.ClientHost(client)))
		}
	}
	return c
}

// updateContent records in v.seen what the visible rows have to show.
func (v *View) updateContent() {
	rows := v.rowsBetween(v.Window())
	v.seen.namedHolders = v.seen.namedHolders || holdersAreNamed(v.nearRows())
	for _, r := range rows {
		v.seen = v.seen.or(r.content())
	}
	for _, column := range sparseColumns {
		v.updateUsage(column, rows)
	}
	v.remeasureNames(rows)
}

func (v *View) updateUsage(column draw.ColumnID, rows []row) {
	n := 0
	// Free locks are left out of the share of filled rows. Otherwise the column would appear and vanish depending on
	// how many locks happen to be free at a refresh.
	free := 0
	for _, r := range rows {
		if r.fills(column) {
			n++
		} else if r.lock != nil && ended(r.lock) {
			free++
		}
	}
	if free > 0 && free == len(rows) {
		return
	}
	use := &v.seen.use[column]
	isFilled := 2*n >= len(rows)-free
	hasLostRoom := *use == inFewRows && !v.filledAt[column].IsZero()
	// A column that has dropped back to inFewRows needs values in 3/4 of the rows, not half, to count as filled again.
	// Otherwise a half-filled column would keep appearing and vanishing.
	if hasLostRoom {
		isFilled = 4*n >= 3*(len(rows)-free)
	}
	switch {
	case n > 0 && isFilled:
		*use = inMostRows
		v.filledAt[column] = v.at
	case *use == inMostRows && v.at.Sub(v.filledAt[column]).Abs() < columnLasts:
	case n > 0 || *use > unused:
		*use = inFewRows
	}
}

// remeasureNames updates v.measured, the rows whose keys and holder names decide the widths of LOCK and HOLDER. A
// longer name in rows takes effect at once. The columns shrink only when no row has needed their width for [nameLasts].
func (v *View) remeasureNames(rows []row) {
	if len(rows) == 0 {
		return
	}
	now := longestNames(rows)
	before := longestNames(v.measured)
	if now.lock >= before.lock && now.holder >= before.holder || v.at.Sub(v.measuredAt).Abs() >= nameLasts {
		v.measured = rows
		v.measuredAt = v.at
	} else if now.lock > before.lock || now.holder > before.holder {
		v.measured = append(v.measured, rows...)
	}
}

func longestNames(rows []row) (longest nameWidths) {
	for _, r := range rows {
		longest.lock = max(longest.lock, text.Width(r.name("")))
		longest.holder = max(longest.holder, text.Width(r.holderName()))
	}
	return longest
}

func (r row) holderName() text.Safe {
	if r.lock == nil {
		return ""
	}
	name := holderName(r.lock)
	// In the row of a free lock, HOLDER extends over the empty TTL column, which makes room for the leading "last: ".
	// Measuring that word too would widen HOLDER at each release, and push other columns out.
	if hasEnded(r.lock) && strings.HasPrefix(string(name), lockdesc.LastLabel) {
		return name[len(lockdesc.LastLabel):]
	}
	return name
}

// UpdateHandovers passes the visible locks to h, which counts how often they change hands.
func (v *View) UpdateHandovers(h *screen.Handovers, at time.Time) { h.Update(v.visibleLocks(), at) }

func (v *View) content() content {
	c := v.seen
	c.queuesFirst = v.QueuesFirst
	c.namedHolders = c.namedHolders || len(v.measured) == 0 // an empty table leaves HOLDER room for names
	for _, r := range v.measured {
		if r.lock != nil && lockdesc.HoldersOf(r.lock).Len() == 1 {
			c.soleHolder = max(c.soleHolder, text.Width(r.holderName()))
		}
	}
	return c
}

// holdersAreNamed reports whether at least a third of the locks have named holders.
func holdersAreNamed(rows []row) bool {
	locks := 0
	named := 0
	for _, r := range rows {
		if r.lock != nil {
			locks++
			if lockdesc.HoldersOf(r.lock).AreNamed() {
				named++
			}
		}
	}
	return named > 0 && 3*named >= locks
}
