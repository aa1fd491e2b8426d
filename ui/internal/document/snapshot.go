package document

import (
	"time"

	"dlock/inspect"
)

// Snapshot is what `ls -o json` and `get -o json` print.
type Snapshot struct {
	Head
	Complete bool   `json:"complete"`
	Target   Target `json:"target"`
	Stated
	Locks []jsonLock `json:"locks"`
}

// Target is the nodes, with what is worth attention about them.
type Target struct {
	Topology string            `json:"topology"`
	Quorum   int               `json:"quorum"`
	Nodes    []jsonNode        `json:"nodes"`
	Findings []jsonNodeFinding `json:"findings"`
	Store    string            `json:"store,omitempty"` // left out for Redis
	DB       int               `json:"db,omitempty"`
}

type jsonNode struct {
	Name          string  `json:"name"`
	Addr          string  `json:"addr"`
	State         string  `json:"state"`
	Error         *string `json:"error"`
	Role          *string `json:"role"`
	Version       *string `json:"version"`
	RTTMicros     *int64  `json:"rtt_us"`
	ClockOffsetMS *int64  `json:"clock_offset_ms"`
	Locks         *int    `json:"locks"`
	// Denied lists the commands that the node does not permit this user.
	Denied []string `json:"denied"`
}

// Finding is something worth attention.
type Finding struct {
	ID       string `json:"id"`
	Severity string `json:"severity"`
	Text     string `json:"text"`
	Advice   string `json:"advice"`

	Happened        timestamp `json:"happened_at,omitzero"`
	ThresholdMS     int64     `json:"threshold_ms,omitempty"`
	Growing         bool      `json:"growing,omitempty"`
	Restart         bool      `json:"restart,omitempty"`
	DataLoss        bool      `json:"data_loss,omitempty"`
	PossibleLoss    bool      `json:"possible_loss,omitempty"`
	Unconfirmed     bool      `json:"unconfirmed,omitempty"`
	RenewalsStopped bool      `json:"renewals_stopped,omitempty"`
	SecondHolder    bool      `json:"second_holder,omitempty"`
	Stray           bool      `json:"stray,omitempty"`
	Excused         bool      `json:"excused,omitempty"`
	ReportedSince   timestamp `json:"reported_since,omitzero"`
}

// jsonNodeFinding is about some nodes, or about all if Nodes is empty.
type jsonNodeFinding struct {
	Finding
	Nodes []string `json:"nodes"`
}

// TargetOf describes the nodes of a snapshot.
func TargetOf(s inspect.Snapshot) Target {
	t := s.Target
	out := Target{
		Topology: string(t.Topology), Quorum: t.Quorum, DB: t.DB,
		Nodes: make([]jsonNode, 0, len(t.Nodes)), Findings: make([]jsonNodeFinding, 0, len(s.Findings)),
	}
	if !t.OnRedis() {
		out.Store = t.Store.String()
	}
	for _, f := range s.Findings {
		out.Findings = append(out.Findings, jsonNodeFinding{FindingOf(f.Finding), Texts(f.Nodes)})
	}
	for _, n := range t.Nodes {
		state := n.State
		if state == inspect.NodePending {
			// The schema has no pending state, and a node that has not replied yet is not up.
			state = inspect.NodeDown
		}
		out.Nodes = append(out.Nodes, jsonNode{
			Name:          n.Name,
			Addr:          n.Addr,
			State:         string(state),
			Error:         Text(n.Error),
			Role:          Text(n.Role),
			Version:       Text(n.Version),
			RTTMicros:     maybeNull(n.RTT, time.Duration.Microseconds),
			ClockOffsetMS: maybeNull(n.ClockOffset, time.Duration.Milliseconds),
			Locks:         maybeNull(n.Locks, same[int]),
			Denied:        Texts(n.Denied),
		})
	}
	return out
}

// FindingOf describes a finding.
func FindingOf(f inspect.Finding) Finding {
	return Finding{
		ID:              f.ID,
		Severity:        string(f.Severity),
		Text:            Prose(f.Text),
		Advice:          Prose(f.Advice),
		Happened:        timestamp(f.At.Time()),
		ThresholdMS:     f.Threshold.Milliseconds(),
		Growing:         f.Growing,
		Restart:         f.Restart,
		DataLoss:        f.DataLoss,
		PossibleLoss:    f.PossibleLoss,
		Unconfirmed:     f.Unconfirmed,
		RenewalsStopped: f.RenewalsStopped,
		SecondHolder:    f.SecondHolder,
		Stray:           f.Stray,
		Excused:         f.Excused,
		ReportedSince:   timestamp(f.ReportedSince.Time()),
	}
}
