package document

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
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
	s := inspect.Snapshot{At: at, Complete: d.Complete, Target: inspect.Target{Topology: inspect.Topology(d.Target.Topology), Quorum: d.Target.Quorum}}
	s.Target.Store = dialect.StoreOf(d.Target.Store)
	for _, n := range d.Target.Nodes {
		s.Target.Nodes = append(s.Target.Nodes, inspect.NodeStatus{
			Name: n.Name, Addr: n.Addr, State: inspect.NodeState(n.State), Error: valueOf(n.Error), Role: valueOf(n.Role), Version: valueOf(n.Version),
			RTT: maybeOf(n.RTTMicros, ofMicros), ClockOffset: maybeOf(n.ClockOffsetMS, ofMillis), Locks: maybeOf(n.Locks, same[int]), Denied: n.Denied, SampledAt: at,
		})
	}
	for _, f := range d.Target.Findings {
		s.Findings = append(s.Findings, inspect.NodeFinding{Finding: f.finding(), Nodes: f.Nodes})
	}
	return s
}

func (f Finding) finding() inspect.Finding {
	return inspect.Finding{ID: f.ID, Severity: inspect.Severity(f.Severity), Text: f.Text, Advice: f.Advice}
}

func (j *jsonLock) lock(at time.Time) inspect.Lock {
	l := inspect.Lock{
		ID: inspect.ID{Key: j.raw()}, Resource: j.Resource, Library: j.Library, Kind: valueOf(j.Kind), Type: valueOf(j.Type),
		Candidates: j.Candidates, Shared: j.Shared, State: inspect.State(j.State),
		Votes:    inspect.Votes(j.Votes),
		Renewals: valueOf(j.Renewals), HeldIsMinimum: valueOf(j.HeldIsMinimum),
		Fence: maybeOf(j.Fence, same[int64]), Waiters: maybeOf(j.Waiters, same[int]), Idle: maybeOf(j.IdleMS, ofMillis),
	}
	switch valueOf(j.Confidence) {
	case "likely":
		l.Confidence = dialect.Likely
	case "certain":
		l.Confidence = dialect.Certain
	}
	for _, f := range j.Flags {
		l.Flags = append(l.Flags, inspect.Flag(f))
	}
	if j.Doubt != nil {
		l.Flags = append(l.Flags, inspect.Flag(*j.Doubt))
	}
	endless := l.Has(inspect.NoExpiry)
	ends := func(ms *int64, there bool) inspect.Expiry {
		if ms == nil {
			return inspect.Expiry{Never: endless && there}
		}
		return inspect.Expiry{At: at.Add(ofMillis(*ms))}
	}
	l.Expiry = ends(j.TTLMS, true)
	lease := valueOf(j.Lease)
	l.FullTTL, l.RenewalPeriod = ofMillis(valueOf(lease.FullMS)), ofMillis(valueOf(lease.PeriodMS))
	if lease.RenewedMS != nil {
		l.LastRenewal = at.Add(-ofMillis(*lease.RenewedMS))
	}
	if j.HeldMS != nil {
		l.HeldSince = at.Add(-ofMillis(*j.HeldMS))
	}
	for _, o := range j.Owners {
		l.Owners = append(l.Owners, o.owner(ends))
	}
	for _, n := range j.Nodes {
		c := inspect.Copy{Node: n.Node, Answer: inspect.Answer(n.State), HasToken: n.Value != nil, Token: n.raw(), SampledAt: at}
		c.Expiry = ends(n.TTLMS, c.Answer == inspect.AnswerHeld || c.Answer == inspect.AnswerOther)
		l.Copies = append(l.Copies, c)
	}
	for _, f := range j.Findings {
		l.Findings = append(l.Findings, f.finding())
	}
	for _, w := range j.WaiterList {
		l.WaiterList = append(l.WaiterList, dialect.Waiter{Token: w.raw(), Owner: valueOf(w.Owner), Since: time.Time(valueOf(w.Since)), Until: time.Time(valueOf(w.Until))})
	}
	for _, c := range j.Companions {
		l.Companions = append(l.Companions, inspect.Companion{Key: c.raw(), Of: l.ID.Key, Role: dialect.Role(c.Role), Type: valueOf(c.Type)})
	}
	if of := j.CompanionOf; of != nil {
		l.Companion = &inspect.Companion{Key: l.ID.Key, Of: of.raw(), Type: l.Type}
	}
	j.Store.addTo(&l)
	return l
}

func (j jsonOwner) owner(ends func(*int64, bool) inspect.Expiry) inspect.Owner {
	o := inspect.Owner{
		Token: j.raw(), Name: valueOf(j.Owner), Host: valueOf(j.Host), PID: valueOf(j.PID), Since: time.Time(valueOf(j.Since)), Count: valueOf(j.Count),
		Thread: valueOf(j.Thread), Mode: valueOf(j.Mode), Until: time.Time(valueOf(j.Until)), Holds: j.Holds, Votes: j.Nodes,
	}
	o.Expiry = ends(j.TTLMS, len(j.Nodes) > 0)
	if o.Holds {
		o.Loss = o.Expiry
	}
	return o
}
