package problemlog

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/period"
	"dlock/ui/cli/internal/shared"
	"dlock/ui/internal/text"
)

const (
	// A node or the quorum is flapping from its third outage on, until it has had none for steadyAfter.
	flappingFrom = 3
	steadyAfter  = 5 * time.Minute
	// longOutage is the length from which an outage has its own lines during flapping too.
	longOutage = time.Minute
	// betweenRestarts is the least time between two lines about the restarts of one node.
	betweenRestarts = time.Minute
)

// Outages writes a line when a node or the quorum goes, and one when it returns. The metrics show an outage too,
// but not its cause. Its methods are for one goroutine.
type Outages struct {
	handler slog.Handler
	causeOf func(inspect.NodeStatus) string
	periods period.Tracker
	nodes   map[string]*outageHistory // by name
	quorum  outageHistory
}

// NewOutages is like [New]. causeOf says why a node cannot be read.
func NewOutages(w io.Writer, deployment string, causeOf func(inspect.NodeStatus) string) *Outages {
	return &Outages{handler: newHandler(w, deployment), causeOf: causeOf, nodes: make(map[string]*outageHistory)}
}

// outageHistory is what the log has written about the recent outages of a node or of the quorum.
type outageHistory struct {
	// isCounted says that count has the present outage, and isLogged that this has its first line.
	isCounted, isLogged bool
	// count, total and endedAt are about the outages since it was last steady.
	count   int
	total   time.Duration
	endedAt time.Time

	restart loggedRestart
}

// loggedRestart is the last restart of a node that has a line.
type loggedRestart struct {
	outage *period.Outage
	at     time.Time
}

// topic is a node or the quorum in one poll, with the words for its lines.
type topic struct {
	// noun and a verb make the message of a line.
	noun, lostVerb string
	// identity is in all lines, and details only in the first of an outage.
	identity, details []slog.Attr
}

// Observe takes in the next snapshot.
func (o *Outages) Observe(s *inspect.Snapshot) {
	ended := o.periods.FollowNodes(s)
	recovery := func(kind period.Kind, node string) *period.Outage {
		for _, one := range ended {
			if one.Kind == kind && one.Node.Name == node && one.Ending == period.Recovered {
				return one
			}
		}
		return nil
	}

	for _, n := range s.Target.Nodes {
		if n.State == inspect.NodePending {
			continue
		}
		if o.nodes[n.Name] == nil {
			o.nodes[n.Name] = new(outageHistory)
		}
		h := o.nodes[n.Name]
		node := o.ofNode(n)
		o.follow(h, node, cmp.Or(o.periods.Outage(period.NodeOut, n.Name), recovery(period.NodeOut, n.Name)), s.At)
		o.logRestart(&h.restart, node, o.periods.Outage(period.NodeForgot, n.Name), s.At)
	}
	o.dropRemovedNodes(s)

	lost := o.periods.Outage(period.QuorumLost, "")
	q := s.Quorum()
	isToldByNode := q.Nodes == 1 && q.Readable == 0
	if lost == nil || !isToldByNode {
		o.follow(&o.quorum, ofQuorum(s), cmp.Or(lost, recovery(period.QuorumLost, "")), s.At)
	}
}

func (o *Outages) ofNode(n inspect.NodeStatus) topic {
	t := topic{
		noun:     "node",
		lostVerb: "unreachable",
		identity: []slog.Attr{field("node", shared.Own(n.Name)), field("addr", shared.Own(n.Addr))},
	}
	if n.State == inspect.NodeDenied {
		t.lostVerb = "unreadable"
	}
	if !n.Up() {
		t.details = []slog.Attr{field("cause", shared.Own(o.causeOf(n)))}
	}
	return t
}

// ofQuorum has the verdict of the alerts, for which a node that rejects only the exporter still votes.
func ofQuorum(s *inspect.Snapshot) topic {
	t := topic{noun: "quorum", lostVerb: "lost"}
	q := s.Quorum()
	if !q.Lost() {
		return t
	}
	var notVoting []string
	for _, n := range s.Target.Nodes {
		if !s.Votes(n) {
			notVoting = append(notVoting, n.Name)
		}
	}
	t.details = []slog.Attr{
		slog.Int("voting", q.Granting),
		slog.Int("needed", q.Needed),
		field("not_voting", shared.Own(strings.Join(notVoting, ","))),
	}
	if len(s.Target.SlotsWithoutPrimary) > 0 {
		t.details = append(t.details, slog.String("slots", slotRanges(s.Target.SlotsWithoutPrimary)))
	}
	return t
}

// slotRanges is as in CLUSTER NODES. Resharding can leave thousands of ranges.
func slotRanges(all []evidence.SlotRange) string {
	const most = 20
	var parts []string
	for _, r := range all[:min(len(all), most)] {
		if r.From == r.To {
			parts = append(parts, strconv.Itoa(r.From))
		} else {
			parts = append(parts, fmt.Sprintf("%d-%d", r.From, r.To))
		}
	}
	if len(all) > most {
		parts = append(parts, "...")
	}
	return strings.Join(parts, ",")
}

// dropRemovedNodes ends the lines about a node that has left its cluster, or its outage would seem to last for good.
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

// follow takes the outage that lasts or has just ended, or nil.
func (o *Outages) follow(h *outageHistory, t topic, outage *period.Outage, now time.Time) {
	switch {
	case outage != nil && outage.To.IsZero():
		o.logOutage(h, t, outage.FirstFrom, now)
	case outage != nil && h.isCounted:
		o.logReturn(h, t, outage.To.Sub(outage.FirstFrom), now)
	case now.Sub(h.endedAt) >= steadyAfter:
		if h.count >= flappingFrom {
			summary := []slog.Attr{
				slog.Int("outages", h.count),
				ownField("duration", text.Seconds(h.total)),
				slog.Time("since", h.endedAt),
			}
			o.write(now, slog.LevelInfo, t.noun+" steady", slices.Concat(t.identity, summary)...)
		}
		*h = outageHistory{restart: h.restart}
	}
}

func (o *Outages) logOutage(h *outageHistory, t topic, since, now time.Time) {
	if !h.isCounted {
		h.isCounted = true
		h.count++
		if h.count == flappingFrom {
			o.write(now, slog.LevelWarn, t.noun+" flapping", slices.Concat(t.identity, t.details)...)
		}
	}
	needsLine := h.count < flappingFrom || now.Sub(since) >= longOutage
	if needsLine && !h.isLogged {
		fields := slices.Concat(t.identity, t.details, []slog.Attr{slog.Time("since", since)})
		h.isLogged = o.write(now, slog.LevelWarn, t.noun+" "+t.lostVerb, fields...)
	}
}

func (o *Outages) logReturn(h *outageHistory, t topic, duration time.Duration, now time.Time) {
	if h.isLogged {
		fields := append(slices.Clip(t.identity), ownField("duration", text.Seconds(duration)))
		o.write(now, slog.LevelInfo, t.noun+" returned", fields...)
	}
	*h = outageHistory{count: h.count, total: h.total + duration, endedAt: now, restart: h.restart}
}

// logRestart writes the line for the alert DlockNodeForgot. restart may be nil.
func (o *Outages) logRestart(last *loggedRestart, node topic, restart *period.Outage, now time.Time) {
	if restart == nil || restart == last.outage || now.Sub(last.at) < betweenRestarts {
		return
	}
	locks := text.Safe("possibly lost")
	if restart.Restart.DataLoss {
		locks = "lost"
	}
	fields := append(slices.Clip(node.identity), ownField("locks", locks), slog.Time("since", restart.From))
	if o.write(now, slog.LevelWarn, "node restarted", fields...) {
		*last = loggedRestart{restart, now}
	}
}

// write reports whether stderr has taken the line.
func (o *Outages) write(now time.Time, level slog.Level, message string, fields ...slog.Attr) bool {
	return o.handler.Handle(context.Background(), newRecord(now, level, message, fields...)) == nil
}
