package whocmd

import (
	"maps"
	"time"

	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/text"
)

const (
	// settleTime is how long an unconfirmed incident waits for the sample that has its addresses, or refutes it.
	settleTime = 2 * time.Second
	// Of one bug in one group, burstIncidents are printed as they come, and after those one per refillTime.
	burstIncidents = 200
	refillTime     = time.Minute
)

// announcer decides what dlock who --for prints while it runs: each incident once, and one line when it is
// confirmed or withdrawn. The zero value is ready to use.
type announcer struct {
	incidents map[int]*announced // by number
	bugs      map[bugID]*allowance
}

// announced is what was done with an incident.
type announced struct {
	found time.Time
	// printed is the incident as it was last printed, and at the time that it was first printed with.
	printed *who.Incident
	at      time.Time
	skipped bool
	listed  time.Time // by the last report that had it
}

type bugID struct {
	groupID
	id string
}

// allowance is how many more incidents of one bug in one group may be printed.
type allowance struct {
	left    float64
	at      time.Time
	skipped int // since the last that was printed
	// explained is the confidence of the most certain one that was printed with the evidence and the fix.
	explained trace.Confidence
}

type itemKind int

const (
	// withEvidence is printed with its evidence and its fix. It is the first incident of its bug and group,
	// or is more certain than those before it.
	withEvidence itemKind = iota
	anotherIncident
	moreCertain
	withdrawn
	tooMany
)

// item is one thing to print.
type item struct {
	kind itemKind
	*who.Incident
	// first is the time with which the incident was first printed. skipped counts those of its bug that
	// were left out before it.
	first   time.Time
	skipped int
}

// since returns what a report adds to those before it.
func (n *announcer) since(r who.Report) (items []item) {
	if n.incidents == nil {
		n.incidents = make(map[int]*announced)
		n.bugs = make(map[bugID]*allowance)
	}
	for _, in := range r.Incidents {
		a := n.incidents[in.Number]
		if a == nil {
			a = &announced{found: r.At}
			n.incidents[in.Number] = a
		}
		a.listed = r.At
		settled := in.Confidence == trace.Confirmed || r.At.Sub(a.found) >= settleTime
		switch {
		case a.printed != nil:
			items = append(items, a.change(in)...)
		case !a.skipped && !in.Withdrawn && settled:
			items = append(items, n.admit(in, a, r.At)...)
		}
	}

	// A report drops old incidents, and lacks muted ones while they are unconfirmed.
	maps.DeleteFunc(n.incidents, func(_ int, a *announced) bool { return r.At.Sub(a.listed) > time.Hour })
	if len(n.bugs) > 2*len(n.incidents) {
		maps.DeleteFunc(n.bugs, func(_ bugID, b *allowance) bool { return r.At.Sub(b.at) > burstIncidents*refillTime })
	}
	return items
}

// admit takes an incident that was not printed yet. A risk of medium or low severity is printed once for its group.
func (n *announcer) admit(in *who.Incident, a *announced, now time.Time) []item {
	id := bugID{groupOf(in), in.ID}
	kind := anotherIncident
	if n.bugs[id] == nil {
		n.bugs[id] = &allowance{left: burstIncidents, at: now}
	}
	b := n.bugs[id]
	if in.Confidence > b.explained {
		kind = withEvidence
	}

	b.left = min(burstIncidents, b.left+float64(now.Sub(b.at))/float64(refillTime))
	b.at = now
	if kind != withEvidence && !isHigh(in) {
		a.skipped = true
		return nil
	}
	if b.left < 1 {
		a.skipped = true
		b.skipped++
		if b.skipped > 1 {
			return nil
		}
		return []item{{kind: tooMany, Incident: in}}
	}

	b.explained = max(b.explained, in.Confidence)
	found := item{kind: kind, Incident: in, skipped: b.skipped}
	a.printed = in
	a.at = in.At
	b.left--
	b.skipped = 0
	return []item{found}
}

// change returns the line for an incident that was printed, if its grade has changed. One step from suspected
// to likely is left to the summary, so that most incidents get at most one such line.
func (a *announced) change(in *who.Incident) []item {
	before := a.printed
	kind := moreCertain
	confirmed := in.Confidence == trace.Confirmed && before.Confidence < trace.Confirmed
	switch {
	case in.Withdrawn && !before.Withdrawn:
		kind = withdrawn
	case in.Withdrawn, !confirmed && !before.Withdrawn:
		return nil
	}
	a.printed = in
	return []item{{kind: kind, Incident: in, first: a.at}}
}

func (p printer) announcements(items []item) {
	for _, it := range items {
		name := safef("%s on %s at %s", it.ID, p.key(it.DB, it.Key), p.clock(it.first))
		switch it.kind {
		case moreCertain:
			p.Line("%s  %s: %s. %s", p.clock(p.At), p.Paint(output.Bold, text.Clean(who.ConfidenceWord(it.Confidence))),
				name, text.Clean(it.Summary))
		case withdrawn:
			p.Line("%s  %s: %s. Later evidence has refuted it.", p.clock(p.At), p.Paint(output.Bold, "withdrawn"), name)
		case tooMany:
			p.Paragraph(0, p.clock(p.At)+
				safef("  %s on %s is too frequent to print each incident; the summary counts all.",
					it.ID, p.key(it.DB, it.Group)))
		default:
			p.incident(it.Incident, it.kind == withEvidence)
			if it.kind == withEvidence {
				p.fix(it.Incident)
			}
			if it.skipped > 0 {
				p.Paragraph(2, safef("%d more in this group were not printed.", it.skipped))
			}
		}
		p.Line("")
	}
}
