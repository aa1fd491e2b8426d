package tui

import (
	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/words"
)

// ownerWidth is the least width of a table with a column for owners.
const ownerWidth = 78

// lockColumns are the columns of the table of locks, for an inner width. A column
// is one entry here and nothing else.
func (sc *scene) lockColumns(w int) []draw.Column[*inspect.Lock] {
	t := target(sc)
	ownerW := 15
	for from, width := range map[int]int{94: 18, 112: 20, 156: 26} {
		if w >= from {
			ownerW = max(ownerW, width)
		}
	}
	// The nodes of a cluster do not vote on a lock: one of them has the lock.
	cluster := t.Topology == inspect.Cluster
	// What is gone fades, and so does what may be data.
	faded := func(l *inspect.Lock, st draw.Style) draw.Style {
		return pick(l.State == inspect.Expired || !l.Sure(), sc.Dim, st)
	}
	return []draw.Column[*inspect.Lock]{
		{Title: "STATE", Width: pick(w >= 100, 12, 11), Draw: sc.drawState},
		{Title: "LOCK", Width: 8, Flex: true, Align: draw.Middle, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) {
			return faded(l, sc.Plain), live.Key(l.ID.Key)
		}},
		{Title: "OWNER", From: ownerWidth, Width: ownerW, Least: 12, Most: 60, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) {
			return sc.Plain, sc.voice().Owners(l)
		}, Draw: func(ln *draw.Line, l *inspect.Lock, w int) {
			ln.Add(faded(l, sc.Plain), sc.Fit(fitOwners(sc.kit, l, w), w))
		}},
		{Title: "TTL", Width: 6, Align: draw.Right, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) {
			return pick(l.Sure() && (l.Expiry.Never || l.Has(inspect.Expiring)), sc.Strong, sc.Plain), live.TimeLeft(l, sc.now)
		}},
		{From: 94, Width: 8, Draw: sc.drawBar},
		{Title: "HELD", From: ownerWidth, Width: 8, Align: draw.Right, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) {
			return faded(l, pick(l.Has(inspect.Stuck), sc.Strong, sc.Plain)), sc.voice().HeldFor(l, sc.now)
		}},
		{Title: "VOTES", Hide: cluster, Width: pick(len(t.Nodes) > maxStrip, 5, max(1, len(t.Nodes))+4), Draw: sc.drawVotes},
		{Title: "NODE", Hide: !cluster, Width: 10, Draw: sc.drawNode},
		{Title: "WAIT", From: 112, Width: 4, Align: draw.Right, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) {
			if l.State == inspect.Expired {
				return sc.Dim, "-"
			}
			return sc.cellOr("?", l.Waiters.Known, sc.Plain, text.Count(l.Waiters.Value))
		}},
		{Title: "FENCE", From: 156, Width: 7, Align: draw.Right, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) {
			return sc.cellOr("?", l.Fence.Known, sc.Plain, text.Count(l.Fence.Value))
		}},
		{Title: "LIBRARY", From: 112, Width: 9, Most: 24, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) { return sc.Dim, words.Library(l) }},
		{Title: "KIND", From: 156, Width: 10, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) { return sc.Dim, words.Prose(l.Kind) }},
		{Title: "LAST SEEN", From: 156, Width: 18, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) {
			if len(l.History) == 0 {
				return sc.Dim, "-"
			}
			e := &l.History[len(l.History)-1]
			return sc.eventStyle(e), live.Event(e) + " " + words.Coarse(sc.now, e.At)
		}},
	}
}

func (sc *scene) drawState(ln *draw.Line, l *inspect.Lock, w int) {
	end := ln.Used + w
	st, badge := sc.badge(words.Headline(sc.snap, l))
	more := 0
	if l.State == inspect.Held {
		more = len(l.Flags) - 1
	} else if l.State != inspect.Expired {
		more = len(l.Flags)
	}
	sc.Chip(ln, st, badge)
	if more > 0 && l.Sure() && ln.Used+3 <= end {
		ln.Add(sc.Dim, " +"+words.Number(more))
	}
}

func (sc *scene) drawBar(ln *draw.Line, l *inspect.Lock, w int) {
	f, ok := fraction(l, sc.now)
	switch {
	case ok:
		st := sc.Gauge
		if l.Has(inspect.Expiring) {
			st = sc.Weak
		}
		sc.AddBar(ln, st, f, w)
	case l.Expiry.Never && l.State != inspect.Expired:
		ln.Add(pick(l.Sure(), sc.Weak, sc.Dim), sc.Fit("no end", w))
	}
}

func (sc *scene) drawVotes(ln *draw.Line, l *inspect.Lock, w int) {
	if end := ln.Used + w; len(target(sc).Nodes) <= maxStrip {
		w = len("5/5")
		strip(sc, ln, l)
		ln.To(end - w)
	}
	ln.Add(pick(l.State == inspect.Held, sc.Plain, sc.Strong), sc.FitRight(words.Votes(l), w))
}

func (sc *scene) drawNode(ln *draw.Line, l *inspect.Lock, w int) {
	if len(l.Copies) > 0 {
		c := &l.Copies[0]
		ln.Add(sc.answer(c.Answer)).Add(sc.Plain, " "+sc.Truncate(text.CleanMax(c.Node, 40), w-2))
	}
}

// fitOwners is everybody who claims the lock, for a cell of w cells: where not all of it fits, as
// many names as can be told still, and how many there are.
func fitOwners(k *kit, l *inspect.Lock, w int) text.Safe {
	parts := k.voice().Claimants(l)
	all := words.Join(" + ", parts...)
	if text.Width(all) <= w || len(parts) < 2 {
		return all
	}
	const least = 6 // cells that a name can be told by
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
			// Of those who claim it each one matters.
			return words.Join(" + ", shareOut(k, parts[:n], room-3*(n-1))...) + rest
		}
	}
	return all
}

// shareOut cuts texts so that together they fit into w cells, the longer ones
// first.
func shareOut(k *kit, parts []text.Safe, w int) []text.Safe {
	out := make([]text.Safe, len(parts))
	left := len(parts)
	done := make([]bool, len(parts))
	for again := true; again; {
		again = false
		for i, s := range parts {
			if !done[i] && text.Width(s) <= w/max(1, left) {
				out[i], done[i], again = s, true, true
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
