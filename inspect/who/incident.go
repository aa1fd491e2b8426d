package who

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/trace"
)

// Incident is one harmful event, whichever sources have seen it. A finding that is not about single holds, such as
// a risky way to acquire, is one incident whose Count grows. A published Incident is not changed.
type Incident struct {
	trace.Finding
	// Number is the same in all reports of a run.
	Number int
	At     time.Time
	Group  string
	// Victim is the address of the client whose hold was harmed, or "" if that is unknown.
	Victim string
	// Withdrawn says that later evidence has refuted it.
	Withdrawn bool
}

// maxListed bounds the incidents of a report.
const maxListed = 5000

// The sources of incidents, besides the address of a sampled server.
const (
	byPolling = "polling"
	byStatus  = "status"
	byFinding = "finding"
)

// incidentLog merges what polling and each server's trace say about one hold into one incident.
type incidentLog struct {
	entries []*entry // in the order in which they were found
	// byKind has them by finding and key, and byObservation by each source's own number.
	byKind        map[kind][]*entry
	byObservation map[observationID]*entry
	numbers       int
	dropped       int
}

type kind struct {
	id  string
	db  int
	key string
}

func kindOf(f trace.Finding) kind { return kind{f.ID, f.DB, f.Key} }

type observationID struct {
	source string
	serial int
}

type entry struct {
	*Incident
	kind         kind
	observations map[string]trace.Incident // by source
}

// update takes a source's latest description of an incident, with times by this process's clock.
func (g *incidentLog) update(source string, in trace.Incident) {
	id := observationID{source, in.Serial}
	e := g.byObservation[id]
	if e == nil && in.Refuted {
		return
	}
	if e == nil {
		e = g.match(source, in)
		g.byObservation[id] = e
	}
	e.observations[source] = in
	e.publish()
	if k := kindOf(in.Finding); k != e.kind { // a stuck lock has another status now
		g.byKind[e.kind] = slices.DeleteFunc(g.byKind[e.kind], func(other *entry) bool { return other == e })
		e.kind = k
		g.byKind[k] = append(g.byKind[k], e)
	}
	if len(g.entries) > maxListed {
		g.trim()
	}
}

// match returns the entry in which another source has the same hold, or else a new one.
func (g *incidentLog) match(source string, in trace.Incident) *entry {
	k := kindOf(in.Finding)
	var nearest *entry
	for _, e := range g.byKind[k] {
		_, taken := e.observations[source]
		nearer := nearest == nil || e.At.Sub(in.Hold.End).Abs() < nearest.At.Sub(in.Hold.End).Abs()
		if !taken && nearer && e.isAbout(in) {
			nearest = e
		}
	}
	if nearest != nil {
		return nearest
	}

	if g.byKind == nil {
		g.byKind = make(map[kind][]*entry)
		g.byObservation = make(map[observationID]*entry)
	}
	g.numbers++
	e := &entry{&Incident{Number: g.numbers, Group: dialect.GroupOf(in.Key)}, k, make(map[string]trace.Incident)}
	g.entries = append(g.entries, e)
	g.byKind[k] = append(g.byKind[k], e)
	return e
}

func (e *entry) isAbout(in trace.Incident) bool {
	for _, other := range e.observations {
		a, b := other.Hold, in.Hold
		// No source sees exactly when a lock was lost.
		if in.ID == trace.IDLost && inspect.SameHold([]trace.Hold{a}, b) == 0 {
			return true
		}
		mayBeOneToken := a.TokenHash == b.TokenHash || a.TokenHash == "" || b.TokenHash == ""
		if mayBeOneToken && a.End.Sub(b.End).Abs() <= late {
			return true
		}
	}
	return false
}

// publish describes the incident by its most certain observation. Among equals, a trace has the exact times.
func (e *entry) publish() {
	rank := func(source string) int {
		in := e.observations[source]
		switch {
		case in.Refuted:
			return 0
		case source == byPolling || source == byFinding:
			return 2 * int(in.Confidence)
		}
		return 2*int(in.Confidence) + 1
	}
	byRank := func(a, b string) int { return cmp.Compare(rank(a), rank(b)) }
	sources := slices.Sorted(maps.Keys(e.observations))
	best := e.observations[slices.MaxFunc(sources, byRank)]
	e.Incident = &Incident{
		Finding:   best.Finding,
		Number:    e.Number,
		At:        best.Hold.End,
		Group:     e.Group,
		Victim:    best.Hold.Addr,
		Withdrawn: best.Refuted,
	}
}

// syncFindings makes an incident of each finding that has none, and withdraws it when the finding is gone.
// all says that no finding was left out.
func (g *incidentLog) syncFindings(findings []trace.Finding, all bool) {
	current := make(map[kind]bool, len(findings))
	for _, f := range findings {
		k := kindOf(f)
		current[k] = true
		switch entries, known := g.byKind[k]; {
		case !known:
			g.update(byFinding, trace.Incident{Finding: f, Serial: g.numbers + 1, Hold: trace.Hold{End: f.Last}})
		case len(entries) == 1 && entries[0].onlyFinding():
			in := entries[0].observations[byFinding]
			in.Finding = f
			in.Refuted = false
			g.update(byFinding, in)
		}
	}
	if !all {
		return
	}

	for _, e := range g.entries {
		if !e.Withdrawn && e.onlyFinding() && !current[e.kind] {
			in := e.observations[byFinding]
			in.Refuted = true
			g.update(byFinding, in)
		}
	}
}

func (e *entry) onlyFinding() bool {
	_, has := e.observations[byFinding]
	return has && len(e.observations) == 1
}

// trim drops the older incidents of the bugs that have the most in one group, so that a frequent bug
// does not push out a rare one.
func (g *incidentLog) trim() {
	type bugOfGroup struct{ bug, group string }
	newer := make(map[*entry]int, len(g.entries))
	counts := make(map[bugOfGroup]int)
	for _, e := range slices.Backward(g.entries) {
		of := bugOfGroup{e.kind.id, e.Group}
		newer[e] = counts[of]
		counts[of]++
	}

	byNeed := slices.SortedStableFunc(slices.Values(g.entries), func(a, b *entry) int {
		return cmp.Compare(newer[b], newer[a])
	})
	gone := make(map[*entry]bool)
	for _, e := range byNeed[:maxListed/10] {
		gone[e] = true
		if !e.Withdrawn {
			g.dropped++
		}
	}

	g.entries = slices.DeleteFunc(g.entries, func(e *entry) bool { return gone[e] })
	maps.DeleteFunc(g.byObservation, func(_ observationID, e *entry) bool { return gone[e] })
	for k, entries := range g.byKind {
		g.byKind[k] = slices.DeleteFunc(entries, func(e *entry) bool { return gone[e] })
	}
}

// addTo sets the incidents of a report whose findings are final. A finding then counts those of all sources.
func (g *incidentLog) addTo(r *Report) {
	g.syncFindings(r.Findings, !r.MoreFindings)
	r.Incidents = make([]*Incident, len(g.entries))
	r.DroppedIncidents = g.dropped
	for i, e := range g.entries {
		r.Incidents[i] = e.Incident
	}

	counts := make(map[kind]int, len(r.Findings))
	for _, e := range g.entries {
		if !e.Withdrawn {
			counts[e.kind]++
		}
	}
	for i, f := range r.Findings {
		r.Findings[i].Count = max(f.Count, counts[kindOf(f)])
	}

	// A key without entries is only remembered to keep its finding from becoming an incident again.
	maps.DeleteFunc(g.byKind, func(k kind, entries []*entry) bool {
		isOfKind := func(f trace.Finding) bool { return kindOf(f) == k }
		return len(entries) == 0 && !slices.ContainsFunc(r.Findings, isOfKind)
	})
}
