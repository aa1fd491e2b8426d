package record

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/period"
)

// This file lists in a [Summary] the outages that package period finds in a recording.

// LostQuorum is a time in which too few nodes could grant locks. Over and Cut are as for a [Shortage].
type LostQuorum struct {
	// Worst is the quorum when the fewest could.
	Worst     inspect.Quorum
	From, To  time.Time
	Over, Cut bool
}

func (m *summing) followNodes(f *Frame) {
	nodes := inspect.Snapshot{At: f.At, Target: f.Target(), Findings: f.Findings()}
	m.addOutages(m.periods.FollowNodes(&nodes), false)
}

func (m *summing) isOut(node string) bool { return m.periods.Outage(period.NodeOut, node) != nil }

// addOutages leaves the restarts to the findings. isCut says that a [Break] has ended the outages.
func (m *summing) addOutages(ended []*period.Outage, isCut bool) {
	s := m.out
	for _, o := range ended {
		isOver := isCut || o.Ending != period.Unseen
		switch {
		case o.Kind == period.NodeOut:
			s.Outages = append(s.Outages, Outage{
				Node: o.Node.Name, Addr: o.Node.Addr, Why: o.Node.Error, Unreadable: o.Node.State == inspect.NodeDenied,
				From: o.From, To: o.To, Over: isOver, Cut: isCut, Removed: o.Ending == period.Removed,
			})
		case o.Kind == period.QuorumUnreadable:
			s.Shortages = append(s.Shortages, Shortage{
				Up: o.Worst.Readable, Needed: o.Worst.Needed, Of: o.Worst.Nodes, Unreadable: o.WasOnlyUnreadable,
				From: o.From, To: o.To, Over: isOver, Cut: isCut,
			})
		case o.Kind == period.QuorumLost && o.WasReachable:
			s.LostQuorums = append(s.LostQuorums, LostQuorum{Worst: o.Worst, From: o.From, To: o.To, Over: isOver, Cut: isCut})
		}
	}
}
