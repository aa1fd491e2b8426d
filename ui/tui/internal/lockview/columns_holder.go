package lockview

import (
	"cmp"
	"regexp"
	"slices"
	"sync"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// The column HOLDER.

// drawHolder draws a lock's holders, a free lock's last holder with the time since then, or the size of a group.
func drawHolder(sc *screen.Context, ln *draw.Line, r row, w int) {
	switch {
	case r.group != nil:
		st, size := groupSize(sc, r.group, w)
		ln.Add(st, sc.Fit(size, w))
	case hasEnded(r.lock):
		ln.Add(sc.Dim, sc.Fit(lastHoldText(sc, r.lock, w), w))
	default:
		st, name := holderCell(sc, r.lock, w)
		ln.Add(st, sc.Fit(name, w))
	}
}

// hasEnded reports whether a lock is free, and the time at which its hold ended is known.
func hasEnded(l *inspect.Lock) bool { return l.State == inspect.Expired && !l.GoneAt.IsZero() }

// lastHoldText is "last: web-1, 4s ago", or "ended 4s ago" if no holder was seen.
func lastHoldText(sc *screen.Context, l *inspect.Lock, w int) text.Safe {
	// Room is reserved for a two-digit time, so that the name is not truncated anew when 9s becomes 10s.
	const usualTime = len(", 59s ago")
	since := text.Steady(sc.Now.Sub(lockdesc.LastHold(l).End))
	ago := lockdesc.GoneFor(l, sc.Now, since, sc.Glyph.AtLeast) + " ago"
	room := w - max(usualTime, text.Width(", "+ago))
	holders := lockdesc.HoldersOf(lockdesc.WithLastHolder(l))
	if holders.Len() == 0 && l.Companion == nil && tracedEarlier(sc, l, holders) == "" {
		return "ended " + ago
	}
	_, name := holderCell(sc, l, room)
	return sc.Truncate(name, room) + ", " + ago
}

// holderCell returns a lock's holders in w cells. A bare token is dimmed, since it tells a reader nothing.
func holderCell(sc *screen.Context, l *inspect.Lock, w int) (draw.Style, text.Safe) {
	l = lockdesc.WithLastHolder(l)
	holders := lockdesc.HoldersOf(l)
	c := holders.First()
	earlier := tracedEarlier(sc, l, holders)
	afterLabel := max(1, w-len(lockdesc.LastLabel))
	switch {
	case saysNoQuorum(sc, l):
		return sc.Plain, noQuorum
	// The name is truncated, never the leading "last: ".
	case hasLastHolder(l) && text.Width(holderName(l)) > w:
		name := withShortUUIDs(sc.Format(), c.ID(sc.Format()))
		return sc.Dim, lockdesc.LastLabel + sc.Voice().FitOwner(name, afterLabel)
	case earlier != "" && (c.Last || holders.Len() == 0):
		name := screen.FirstWithin(afterLabel, earlier, sc.Holders.Label(earlier))
		return sc.Dim, lockdesc.LastLabel + sc.Truncate(name, afterLabel)
	case earlier != "":
		return sc.Plain, sc.TruncateMiddle(earlier, w)
	}

	st := sc.Dim
	if holders.AreNamed() {
		st = faded(sc, l)
	}
	return holderStyle(sc, l, st), fitOwners(sc.Styles, l, w)
}

// holderName returns the holder text that decides how wide HOLDER should be. It is "" if only a token is known. For a
// sole holder that is known by its address, it is the bare address without the extra words of a wide cell.
func holderName(l *inspect.Lock) text.Safe {
	holders := lockdesc.HoldersOf(l)
	c := holders.First()
	switch {
	case !holders.AreNamed():
		return ""
	case holders.Len() == 1 && c.Identity == lockdesc.ByAddress:
		return c.Series()
	}
	live := lockdesc.Format{Live: true}
	return withShortUUIDs(live, holders.Cell(live))
}

var uuidPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`)
})

// withShortUUIDs abbreviates each UUID within a holder's name, in the same way as f abbreviates tokens.
func withShortUUIDs(f lockdesc.Format, name text.Safe) (short text.Safe) {
	end := 0
	for _, at := range uuidPattern().FindAllStringIndex(string(name), -1) {
		short += name[end:at[0]] + f.Token(string(name[at[0]:at[1]]))
		end = at[1]
	}
	return short + name[end:]
}

// hasLastHolder reports whether a lock is free, and l.Owners[0] is the client that held it when a poll last saw it
// held.
func hasLastHolder(l *inspect.Lock) bool {
	return l.State == inspect.Expired && len(l.Owners) > 0 && l.Companion == nil
}

// tracedEarlier returns the traced address of an unnamed holder whose hold has ended or has lost its quorum, or "". The
// snapshot's holders no longer have that address, so it comes from the lock's last hold or from earlier screens.
func tracedEarlier(sc *screen.Context, l *inspect.Lock, holders lockdesc.Holders) text.Safe {
	c := holders.First()
	if holders.Len() == 0 && l.State == inspect.Expired && !l.Habits.Enqueued { // no poll has found it held
		return screen.ClientName(lockdesc.LastHold(l).Addr)
	}
	if holders.Len() == 0 || holders.AreNamed() || !c.Last && !lacksQuorum(l) {
		return ""
	}
	name := sc.Handovers.ClientOf(l.ID, c.Token)
	// With Habits.Enqueued, the traced address is that of the client that queued the job, not of the worker that ran
	// it.
	if hasLastHolder(l) && !l.Habits.Enqueued {
		return cmp.Or(screen.ClientName(lockdesc.LastHold(l).Addr), name)
	}
	return name
}

// holderStyle returns the colour assigned to a lock's only holder, or to its token if the holder is unknown. If the key
// may be data, or is not held by exactly one holder, it returns the fallback style passed as the last argument.
func holderStyle(sc *screen.Context, l *inspect.Lock, otherwise draw.Style) draw.Style {
	if l.State != inspect.Held || !l.IsCertain() || len(l.Holders()) != 1 {
		return otherwise
	}
	c := lockdesc.HoldersOf(l).First()
	if !c.IsKnown() {
		return sc.TokenStyle(l.ID, c.Token, otherwise)
	}
	return sc.HolderStyle(c.Series(), otherwise)
}

// fitOwners fits the clients that hold or claim a lock into w cells. If not all fit, it shows as many names as stay
// recognisable, and counts the rest.
func fitOwners(k *screen.Styles, l *inspect.Lock, w int) text.Safe {
	holders := lockdesc.HoldersOf(l)
	if holders.Any(func(c lockdesc.Client) bool { return c.Role != lockdesc.Holder }) {
		return k.Truncate(holders.Cell(k.Format()), w) // keep the text that says which clients are not plain holders
	}
	c := holders.First()
	if holders.Len() == 1 && c.Identity == lockdesc.ByAddress {
		last := fn.OnlyIf(c.Last, lockdesc.LastLabel)
		doubt := fn.OnlyIf(!c.Traced.Certain, "?")
		return screen.FirstWithin(w, c.Cell(k.Format()), last+k.TruncateMiddle(c.Series(), w-len(last+doubt))+doubt)
	}

	parts := fn.Map(holders.Names(k.Format()), func(name text.Safe) text.Safe { return withShortUUIDs(k.Format(), name) })
	all := words.Join(" + ", parts...)
	if len(parts) < 2 {
		return k.Voice().FitOwner(all, w)
	}
	if text.Width(all) <= w {
		return all
	}
	hosts := fn.Map(parts, func(name text.Safe) text.Safe {
		_, host := words.LabelAndHost(name)
		return host
	})
	if hosts[0] != hosts[1] {
		parts = hosts
	}

	const least = 6 // cells that keep a name recognisable
	for n := len(parts); n > 0; n-- {
		rest := text.Safe("")
		if n < len(parts) {
			rest = " +" + text.Count(max(len(parts), len(l.Holders()))-n)
		}
		room := w - text.Width(rest)
		whole := words.Join(" + ", parts[:n]...)
		switch {
		case text.Width(whole) <= room:
			return whole + rest
		case n == 1:
			return k.Truncate(whole, room) + rest
		case l.Disputed() && room-3*(n-1) >= least*n:
			// When several clients claim the lock, the user needs to see each of them, so truncate names rather than
			// omit any.
			cut := shareOut(k, parts[:n], room-3*(n-1))
			if areDistinct(k, cut, parts) {
				return words.Join(" + ", cut...) + rest
			}
		}
	}
	return all
}

// areDistinct reports whether no shortened name could be mistaken for another of the names. cut[i] is the shortened
// form of names[i].
func areDistinct(k *screen.Styles, cut, names []text.Safe) bool {
	for i, short := range cut {
		fitsOther := func(name text.Safe) bool { return name != names[i] && k.Truncate(name, text.Width(short)) == short }
		if short != names[i] && slices.ContainsFunc(names, fitsOther) {
			return false
		}
	}
	return true
}

// shareOut truncates texts so that together they fit into w cells. Texts that fit into an equal share stay whole, and
// the longer texts divide the remaining cells.
func shareOut(k *screen.Styles, parts []text.Safe, w int) []text.Safe {
	out := make([]text.Safe, len(parts))
	left := len(parts)
	done := make([]bool, len(parts))
	for again := true; again; {
		again = false
		for i, s := range parts {
			if !done[i] && text.Width(s) <= w/max(1, left) {
				out[i] = s
				done[i] = true
				again = true
				w -= text.Width(s)
				left--
			}
		}
	}
	for i, s := range parts {
		if !done[i] {
			share := w / max(1, left)
			out[i] = k.Truncate(s, share)
			w -= text.Width(out[i])
			left--
		}
	}
	return out
}
