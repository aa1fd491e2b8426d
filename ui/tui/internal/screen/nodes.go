package screen

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
)

// NodeAge is for how long a node has been in its state, for every view. It is marked as a
// lower bound unless dlock saw the state begin.
func (sc *Context) NodeAge(n *inspect.NodeStatus) text.Safe {
	if !n.Up() {
		return sc.Voice().Lasting(sc.Now, n.Since, n.SampledAt.IsZero() && n.State != inspect.NodePending)
	}
	// A restart between two refreshes is an event, and leaves Since as it was.
	for _, e := range slices.Backward(sc.Snap.Events) {
		if e.Kind == inspect.NodeWentUp && e.Node == n.Name && n.Since.Sub(e.At) < time.Second {
			return sc.Voice().Lasting(sc.Now, e.At, false)
		}
	}
	return sc.Voice().Lasting(sc.Now, n.Since, true)
}

// addPeers adds a glyph for each server behind a node, and from detail 1 on its address.
func (sc *Context) addPeers(l *draw.Line, n *inspect.NodeStatus, detail int) {
	for i, p := range n.Peers {
		state := inspect.NodeDown
		if !p.Up.Known {
			state = inspect.NodePending
		} else if p.Up.Value {
			state = inspect.NodeUp
		}
		glyph, st := sc.NodeGlyph(state)
		addr := fn.OnlyIf(p.Addr != "", " "+text.CleanMax(p.Addr, 60))
		l.Add(sc.Plain, fn.OnlyIf(detail > 0, fn.OnlyIf(i > 0, " ")+addr+" ")).Add(st, glyph)
	}
}

// addPrimary names the primary behind Sentinel and its replicas, as fully as fits into w cells.
func (sc *Context) addPrimary(l *draw.Line, w int) {
	n := sc.Target().Nodes[0]
	try := l
	n.Name = n.Addr
	for _, detail := range []struct{ primary, replicas int }{{2, 1}, {2, 0}, {0, 0}} {
		try = draw.NewLine(2*sc.Layout.Width).Add(sc.Dim, "primary"+fn.OnlyIf(detail.primary == 0, " "))
		sc.addNode(try, &n, detail.primary)
		if n.Up() && n.Replicas.Known {
			gap := fn.OnlyIf(detail.replicas == 0 && len(n.Peers) > 0, " ")
			try.Add(sc.Dim, "  "+words.Plural(n.Replicas.Value, "replica", "replicas")+gap)
			sc.addPeers(try, &n, detail.replicas)
		}
		if try.Used <= w {
			break
		}
	}
	l.Raw(try.Piece(), try.Used)
}

// behindSentinel reports whether the only node is a primary that the sentinels have named.
func (sc *Context) behindSentinel() bool {
	return sc.Loaded && sc.Target().Topology == inspect.Sentinel && len(sc.Target().Nodes) == 1
}

// FewNodes is up to how many nodes each may have lines of its own for what went
// wrong.
const FewNodes = 3

// RetryText is when a silent node is asked again, which over a recording it is
// not.
func RetryText(sc *Context, n *inspect.NodeStatus) text.Safe {
	switch d := n.NextTry.Sub(sc.Now); {
	case n.NextTry.IsZero(), sc.Replay != nil:
		return ""
	case d >= time.Second:
		return "retry in " + words.Number(int(d/time.Second)) + "s"
	default:
		return "retrying"
	}
}
