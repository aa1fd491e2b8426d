package lockview

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/timeorder"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// The column WAITERS.

// oldTrace is the age from which a trace no longer says who is waiting now.
const oldTrace = 5 * time.Second

// tracedWaiter is a client host that a trace has seen waiting. count sums the waiters of all the host's connections.
type tracedWaiter struct {
	name  text.Safe
	count int
	since time.Time // when its earliest wait began; zero if unknown
}

// tracedWaiters returns the clients that are waiting for a lock now, in the order of their hosts.
func tracedWaiters(sc *screen.Context, l *inspect.Lock) (all []tracedWaiter) {
	if !l.WaitersAreTraced() || words.CurrentWaiters(l) == 0 || sc.Now.Sub(l.TraceResult.At) >= oldTrace {
		return nil
	}
	waits := cmp.Or(l.Traced, new(inspect.Traced)).Waits
	for _, c := range l.TraceResult.Waiters {
		if !c.Certain {
			continue
		}
		name := words.ClientHost(c)
		i := slices.IndexFunc(all, func(w tracedWaiter) bool { return w.name == name })
		if i < 0 {
			i = len(all)
			all = append(all, tracedWaiter{name: name})
		}
		all[i].count += c.Count
		at := slices.IndexFunc(waits, func(w inspect.TracedWait) bool { return w.Addr == c.Addr })
		if at >= 0 {
			all[i].since = timeorder.EarlierKnown(all[i].since, waits[at].First)
		}
	}
	return all
}

// times returns the " ×3" after the name of a client with several waiters, or "".
func (w tracedWaiter) times(sc *screen.Context) text.Safe {
	sign := text.Safe(" ×")
	if sc.ASCII {
		sign = " x"
	}
	return fn.OnlyIf(w.count > 1, sign+text.Count(w.count))
}

// twoNamesWidth is the room for the whole names of two waiters.
func twoNamesWidth(seen content) int { return 2*seen.address + len(", ") }

func drawWaiters(sc *screen.Context, ln *draw.Line, r row, w int, seen content) {
	var st draw.Style
	var cell text.Safe
	switch {
	case sc.LanesListWaiters:
		st, cell = sc.Dim, "?"
	case r.group != nil:
		st, cell = groupWaitersCell(sc, r.group.demand)
	case drawWaiterNames(sc, ln, r.lock, w, w >= twoNamesWidth(seen)), drawQueue(sc, ln, r.lock, w):
		return
	default:
		st, cell = waitersCell(sc, r.lock, w)
	}
	ln.Add(st, sc.Fit(cell, w))
}

// drawQueue draws a mark for each client in a lock's queue, and then the longest wait. A queue with more marks than
// fit begins with its length. It reports false if no client is known to be queued.
func drawQueue(sc *screen.Context, ln *draw.Line, l *inspect.Lock, w int) bool {
	waiters := lockdesc.WaitersOf(l)
	if waiters.Waiting != lockdesc.WaitersCounted || !waiters.TracedAt.IsZero() {
		return false
	}
	end := ln.Used + w
	length := text.Count(waiters.Count)
	waited := fn.OnlyIf(!waiters.Since.IsZero(), text.Steady(sc.Now.Sub(waiters.Since)))
	// Room is reserved for a two-digit wait, so that the number of marks does not change when 9s becomes 10s.
	room := w - 1 - max(len("59s"), text.Width(waited))
	if waited == "" || room < text.Width(length) {
		waited = ""
		room = w
	}
	if waiters.Count > room {
		ln.Add(sc.Strong, length)
		room -= text.Width(length)
	}
	for i := range min(waiters.Count, room) {
		st := sc.Strong
		if i < len(l.WaiterList) {
			st = sc.HolderStyle(lockdesc.ClientNamed(l.WaiterList[i].Owner, l.WaiterList[i].Token).Series(), st)
		}
		ln.Add(st, sc.Glyph.Waiter)
	}
	ln.To(end-text.Width(waited)).Add(sc.Plain, waited)
	return true
}

// drawWaiterNames draws the names of as many traced waiters as fit, and "+N" for the rest. Unless whole is set, it
// abbreviates the names as the lanes do. It reports false and draws nothing if no name fits, or if the abbreviated
// names would be fewer than the waiters left unnamed.
func drawWaiterNames(sc *screen.Context, ln *draw.Line, l *inspect.Lock, w int, whole bool) bool {
	waiters := tracedWaiters(sc, l)
	separator := text.Safe(" ")
	if whole {
		separator = ", "
	}
	names := fn.Map(waiters, func(c tracedWaiter) text.Safe {
		name := sc.Holders.Label(c.name) // this also assigns the client's colour
		if whole {
			name = c.name
		}
		return name + c.times(sc)
	})
	for n := len(waiters); n > 0; n-- {
		others := l.Waiters.Value
		for _, c := range waiters[:n] {
			others -= c.count
		}
		rest := fn.OnlyIf(others > 0, " +"+text.Count(others))
		if text.Width(text.Join(names[:n], separator)+rest) > w || !whole && others > n {
			continue
		}
		for i, c := range waiters[:n] {
			ln.Add(sc.Plain, fn.OnlyIf(i > 0, separator)).Add(sc.HolderStyle(c.name, sc.Strong), names[i])
		}
		ln.Add(sc.Strong, rest)
		return true
	}
	return false
}

func waitersCell(sc *screen.Context, l *inspect.Lock, w int) (draw.Style, text.Safe) {
	waiters := lockdesc.WaitersOf(l)
	cell := waiters.Cell(sc.Format())
	// Early in a hold, a client that was refused may simply not have retried yet. Show "?" rather than claim that it
	// gave up.
	mayRetry := waiters.Refused > 0 && sc.Now.Sub(l.HeldSince) < oldTrace
	switch {
	case waiters.Waiting == lockdesc.WaitersGaveUp && mayRetry:
		return sc.Dim, "?"
	case !waiters.TracedAt.IsZero():
		age := sc.Now.Sub(waiters.TracedAt)
		return sc.Strong, screen.FirstWithin(w, cell+fn.OnlyIf(age >= oldTrace, ", "+text.Steady(age)+" ago"), cell)
	case waiters.Waiting == lockdesc.WaitersLikely && l.Status().Problem():
		return sc.Strong, cell
	case waiters.Waiting == lockdesc.WaitersLikely:
		return sc.Plain, cell
	case l.State == inspect.Expired, !waiters.AreKnown() && lacksQuorum(l):
		return sc.Dim, ""
	}
	return sc.Dim, cell
}

// groupWaitersCell shows a lower bound, since the waiters of some locks may not be visible.
func groupWaitersCell(sc *screen.Context, d demand) (draw.Style, text.Safe) {
	if d.waiters > 0 {
		return sc.Strong, sc.Glyph.AtLeast + text.Count(d.waiters)
	}
	return sc.Plain, fn.OnlyIf(d.likely, "likely")
}
