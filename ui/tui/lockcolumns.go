package tui

import (
	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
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
	// What is gone fades.
	faded := func(l *inspect.Lock, st draw.Style) draw.Style { return pick(l.State == inspect.Expired, sc.Dim, st) }
	return []draw.Column[*inspect.Lock]{
		{Title: "STATE", Width: pick(w >= 100, 12, 11), Draw: sc.drawState},
		{Title: "LOCK", Width: 8, Flex: true, Align: draw.Middle, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) {
			return faded(l, sc.Plain), keyText(l.ID.Key)
		}},
		{Title: "OWNER", From: ownerWidth, Width: ownerW, Least: 12, Most: 60, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) {
			return sc.Plain, ownersText(sc.kit, l)
		}, Draw: func(ln *draw.Line, l *inspect.Lock, w int) {
			ln.Add(faded(l, sc.Plain), sc.Fit(fitOwners(sc.kit, l, w), w))
		}},
		{Title: "TTL", Width: 6, Align: draw.Right, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) {
			return pick(l.Expiry.Never || l.Has(inspect.Expiring), sc.Strong, sc.Plain), lockTTL(l, sc.now)
		}},
		{From: 94, Width: 8, Draw: sc.drawBar},
		{Title: "HELD", From: ownerWidth, Width: 8, Align: draw.Right, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) {
			return faded(l, pick(l.Has(inspect.Stuck), sc.Strong, sc.Plain)), heldFor(sc.kit, l, sc.now)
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
		{Title: "LIBRARY", From: 112, Width: 9, Most: 24, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) { return sc.Dim, libraryText(l) }},
		{Title: "KIND", From: 156, Width: 10, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) { return sc.Dim, cleanText(l.Kind) }},
		{Title: "LAST SEEN", From: 156, Width: 18, Cell: func(l *inspect.Lock) (draw.Style, text.Safe) {
			if len(l.History) == 0 {
				return sc.Dim, "-"
			}
			e := &l.History[len(l.History)-1]
			return sc.eventStyle(e), eventWord(e) + " " + coarse(sc.now, e.At)
		}},
	}
}

func (sc *scene) drawState(ln *draw.Line, l *inspect.Lock, w int) {
	end := ln.Used + w
	b := sc.rowBadge(l)
	more := 0
	if l.State == inspect.Held {
		more = len(l.Flags) - 1
	} else if l.State != inspect.Expired {
		more = len(l.Flags)
	}
	sc.Chip(ln, b.style, b.glyph+" "+b.word)
	if more > 0 && ln.Used+3 <= end {
		ln.Add(sc.Dim, " +"+itoa(more))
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
		ln.Add(sc.Weak, sc.Fit("no end", w))
	}
}

func (sc *scene) drawVotes(ln *draw.Line, l *inspect.Lock, w int) {
	if end := ln.Used + w; len(target(sc).Nodes) <= maxStrip {
		w = len("5/5")
		strip(sc, ln, l)
		ln.To(end - w)
	}
	ln.Add(pick(l.State == inspect.Held, sc.Plain, sc.Strong), sc.FitRight(votesText(l), w))
}

func (sc *scene) drawNode(ln *draw.Line, l *inspect.Lock, w int) {
	if len(l.Copies) > 0 {
		c := &l.Copies[0]
		ln.Add(sc.answer(c.Answer)).Add(sc.Plain, " "+sc.Truncate(text.CleanMax(c.Node, 40), w-2))
	}
}
