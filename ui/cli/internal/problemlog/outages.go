package problemlog

import (
	"context"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/shared"
	"dlock/ui/internal/text"
)

const (
	// A node or the quorum is flapping from its third outage on, until it has had none for steadyAfter.
	flappingFrom = 3
	steadyAfter  = 5 * time.Minute
	// longOutage is the length from which an outage has its own lines during flapping too.
	longOutage = time.Minute
)

// Outages writes a line when a node or the quorum goes, and one when it returns. The metrics show an outage too,
// but not its cause. Its methods are for one goroutine.
type Outages struct {
	handler slog.Handler
	causeOf func(inspect.NodeStatus) string
	nodes   map[string]*outageHistory // by name
	quorum  outageHistory
}

// NewOutages is like [New]. causeOf says why a node cannot be read.
func NewOutages(w io.Writer, deployment string, causeOf func(inspect.NodeStatus) string) *Outages {
	return &Outages{handler: newHandler(w, deployment), causeOf: causeOf, nodes: make(map[string]*outageHistory)}
}

// outageHistory has the recent outages of a node or of the quorum.
type outageHistory struct {
	// since is zero between two outages. isLogged says that the present one has its first line.
	since    time.Time
	isLogged bool
	// count, total and endedAt are about the outages since it was last steady.
	count   int
	total   time.Duration
	endedAt time.Time
}

// availability is a node or the quorum in one poll, with the words for its lines.
type availability struct {
	// noun and a verb make the message of a line.
	noun, lostVerb string
	isLost         bool
	// identity is in all lines, and details only in the first of an outage.
	identity, details []slog.Attr
}

// Observe takes in the next snapshot.
func (o *Outages) Observe(s *inspect.Snapshot) {
	for _, n := range s.Target.Nodes {
		if o.nodes[n.Name] == nil {
			o.nodes[n.Name] = new(outageHistory)
		}
		if n.State != inspect.NodePending {
			o.follow(o.nodes[n.Name], o.ofNode(n), s.At)
		}
	}
	o.dropRemovedNodes(s)

	quorum := ofQuorum(s)
	isPending := func(n inspect.NodeStatus) bool { return n.State == inspect.NodePending }
	isUndecided := !quorum.isLost && slices.ContainsFunc(s.Target.Nodes, isPending)
	isToldByNode := len(s.Target.Nodes) == 1 && s.Target.Up() == 0
	if !isUndecided && !isToldByNode {
		o.follow(&o.quorum, quorum, s.At)
	}
}

func (o *Outages) ofNode(n inspect.NodeStatus) availability {
	a := availability{
		noun:     "node",
		lostVerb: "unreachable",
		isLost:   !n.Up(),
		identity: []slog.Attr{field("node", shared.Own(n.Name)), field("addr", shared.Own(n.Addr))},
	}
	if n.State == inspect.NodeDenied {
		a.lostVerb = "unreadable"
	}
	if a.isLost {
		a.details = []slog.Attr{field("cause", shared.Own(o.causeOf(n)))}
	}
	return a
}

// ofQuorum has the verdict of the alerts, for which a node that rejects only the exporter still votes.
func ofQuorum(s *inspect.Snapshot) availability {
	a := availability{noun: "quorum", lostVerb: "lost", isLost: s.Quorum().Lost()}
	if !a.isLost {
		return a
	}
	var notVoting []string
	for _, n := range s.Target.Nodes {
		if !s.Votes(n) {
			notVoting = append(notVoting, n.Name)
		}
	}
	a.details = []slog.Attr{
		slog.Int("voting", s.Voting()),
		slog.Int("needed", s.Target.Needed()),
		field("not_voting", shared.Own(strings.Join(notVoting, ","))),
	}
	return a
}

// dropRemovedNodes ends the outage of a node that has left its cluster, or that would seem to last for good.
func (o *Outages) dropRemovedNodes(s *inspect.Snapshot) {
	for name, h := range o.nodes {
		if slices.ContainsFunc(s.Target.Nodes, func(n inspect.NodeStatus) bool { return n.Name == name }) {
			continue
		}
		delete(o.nodes, name)
		if h.isLogged {
			o.write(s.At, slog.LevelInfo, "node removed", field("node", shared.Own(name)))
		}
	}
}

func (o *Outages) follow(h *outageHistory, a availability, now time.Time) {
	switch {
	case a.isLost:
		o.continueOutage(h, a, now)
	case !h.since.IsZero():
		o.endOutage(h, a, now)
	case now.Sub(h.endedAt) >= steadyAfter:
		if h.count >= flappingFrom {
			summary := []slog.Attr{
				slog.Int("outages", h.count),
				ownField("duration", text.Seconds(h.total)),
				slog.Time("since", h.endedAt),
			}
			o.write(now, slog.LevelInfo, a.noun+" steady", slices.Concat(a.identity, summary)...)
		}
		*h = outageHistory{}
	}
}

func (o *Outages) continueOutage(h *outageHistory, a availability, now time.Time) {
	if h.since.IsZero() {
		h.since = now
		h.count++
		if h.count == flappingFrom {
			o.write(now, slog.LevelWarn, a.noun+" flapping", slices.Concat(a.identity, a.details)...)
		}
	}
	needsLine := h.count < flappingFrom || now.Sub(h.since) >= longOutage
	if needsLine && !h.isLogged {
		fields := slices.Concat(a.identity, a.details, []slog.Attr{slog.Time("since", h.since)})
		h.isLogged = o.write(now, slog.LevelWarn, a.noun+" "+a.lostVerb, fields...)
	}
}

func (o *Outages) endOutage(h *outageHistory, a availability, now time.Time) {
	duration := now.Sub(h.since)
	if h.isLogged {
		fields := append(slices.Clip(a.identity), ownField("duration", text.Seconds(duration)))
		o.write(now, slog.LevelInfo, a.noun+" returned", fields...)
	}
	*h = outageHistory{count: h.count, total: h.total + duration, endedAt: now}
}

// write reports whether stderr has taken the line.
func (o *Outages) write(now time.Time, level slog.Level, message string, fields ...slog.Attr) bool {
	return o.handler.Handle(context.Background(), newRecord(now, level, message, fields...)) == nil
}
