package document

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func valueOf[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

func maybeOf[T, U any](p *T, convert func(T) U) inspect.Maybe[U] {
	if p == nil {
		return inspect.Maybe[U]{}
	}
	return inspect.Known(convert(*p))
}

func ofMillis(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }
func ofMicros(us int64) time.Duration { return time.Duration(us) * time.Microsecond }

// snapshot has no locks yet.
func (d Deployment) snapshot() inspect.Snapshot {
	at := time.Time(d.At)
	s := inspect.Snapshot{
		At:       at,
		Complete: d.Complete,
		Target:   inspect.Target{Topology: inspect.Topology(d.Target.Topology), Quorum: d.Target.Quorum},
	}
	if d.Complete { // a document has no progress, which would read as a first scan that has just begun
		s.Scan.Passes = 1
	}
	d.addTo(&s)
	s.Target.DB = d.Target.DB
	s.Target.Store = dialect.StoreOf(d.Target.Store)
	for _, n := range d.Target.Nodes {
		s.Target.Nodes = append(s.Target.Nodes, inspect.NodeStatus{
			Name:        n.Name,
			Addr:        n.Addr,
			State:       inspect.NodeState(n.State),
			Error:       valueOf(n.Error),
			Role:        valueOf(n.Role),
			Version:     valueOf(n.Version),
			RTT:         maybeOf(n.RTTMicros, ofMicros),
			ClockOffset: maybeOf(n.ClockOffsetMS, ofMillis),
			Locks:       maybeOf(n.Locks, same[int]),
			Denied:      n.Denied,
			SampledAt:   at,
		})
	}
	for _, f := range d.Target.Findings {
		s.Findings = append(s.Findings, inspect.NodeFinding{Finding: f.finding(at), Nodes: f.Nodes})
	}
	return s
}

// finding reads a finding of a document that was written at that time.
func (f Finding) finding(at time.Time) inspect.Finding {
	return inspect.Finding{
		ID:              f.ID,
		Severity:        inspect.Severity(f.Severity),
		Text:            f.Text,
		Advice:          f.Advice,
		At:              evidence.MomentOf(time.Time(f.Happened)),
		Threshold:       ofMillis(f.ThresholdMS),
		Growing:         f.Growing,
		Restart:         f.Restart,
		DataLoss:        f.DataLoss,
		PossibleLoss:    f.PossibleLoss,
		Unconfirmed:     f.Unconfirmed,
		RenewalsStopped: f.RenewalsStopped,
		SecondHolder:    f.SecondHolder,
		Stray:           f.Stray,
		Excused:         f.Excused,
		ReportedSince:   evidence.MomentOf(time.Time(f.ReportedSince)),
	}.Recovered(at)
}
