package whocmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/text"
)

// maxGroups bounds the groups of the summary.
const maxGroups = 50

// notWithdrawn returns the incidents that were not withdrawn, oldest first.
func notWithdrawn(r who.Report) []*who.Incident {
	all := slices.DeleteFunc(slices.Clone(r.Incidents), func(in *who.Incident) bool { return in.Withdrawn })
	slices.SortStableFunc(all, func(a, b *who.Incident) int {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Key, b.Key))
	})
	return all
}

func isHigh(in *who.Incident) bool { return in.Severity == string(inspect.High) }

// partition splits incidents by a property, and keeps their order. The part with the worst incident comes first.
func partition[K comparable](all []*who.Incident, by func(*who.Incident) K) (parts [][]*who.Incident) {
	index := make(map[K]int)
	for _, in := range all {
		i, known := index[by(in)]
		if !known {
			i = len(parts)
			index[by(in)] = i
			parts = append(parts, nil)
		}
		parts[i] = append(parts[i], in)
	}

	ids := who.FindingIDs()
	byHarm := func(a, b *who.Incident) int {
		return cmp.Or(
			cmp.Compare(inspect.Severity(a.Severity).Rank(), inspect.Severity(b.Severity).Rank()),
			cmp.Compare(b.Confidence, a.Confidence),
			cmp.Compare(slices.Index(ids, a.ID), slices.Index(ids, b.ID)),
		)
	}
	slices.SortStableFunc(parts, func(a, b []*who.Incident) int {
		return cmp.Or(byHarm(slices.MinFunc(a, byHarm), slices.MinFunc(b, byHarm)), cmp.Compare(len(b), len(a)))
	})
	return parts
}

type groupID struct {
	db      int
	pattern string
}

func groupOf(in *who.Incident) groupID { return groupID{in.DB, in.Group} }

// incidents lists them by group, since the keys of a group belong to one application and have one fix.
func (p printer) incidents() {
	groups := partition(notWithdrawn(p.Report), groupOf)
	for _, group := range groups[:min(len(groups), maxGroups)] {
		title := p.key(group[0].DB, group[0].Group) + safef(": %s", output.Count(len(group), "incident"))
		p.Line("%s", p.Paint(output.Bold, title))
		for _, alike := range partition(group, func(in *who.Incident) string { return in.ID }) {
			p.oneBug(alike)
		}
		p.Line("")
	}
	if more := len(groups) - maxGroups; more > 0 {
		p.Line("and %s with incidents; -o json lists all\n", output.Count(more, "more group"))
	}
	if p.DroppedIncidents > 0 {
		p.Paragraph(0, safef("dlock has dropped %s of the groups that have the most.",
			output.Count(p.DroppedIncidents, "earlier incident")))
		p.Line("")
	}
}

// oneBug prints the latest incidents of one kind in a group, with the evidence and the fix of the most certain.
func (p printer) oneBug(all []*who.Incident) {
	example := slices.MaxFunc(all, func(a, b *who.Incident) int {
		return cmp.Or(
			cmp.Compare(a.Confidence, b.Confidence),
			cmp.Compare(min(1, len(a.Evidence)), min(1, len(b.Evidence))),
			cmp.Compare(a.Overlap, b.Overlap),
		)
	})
	most := maxDetails
	if isHigh(example) {
		most = maxRows
	}

	omitted := 0
	for i, in := range all {
		if in != example && i < len(all)-most {
			omitted++
			continue
		}
		p.incident(in, in == example)
	}
	if omitted > 0 {
		p.Paragraph(2, safef("and %d earlier, from %s on; -o json lists all", omitted, p.clock(all[0].At)))
	}
	p.fix(example)
}

// clock writes a time, with its date unless that is the day on which the run or the capture began.
func (p printer) clock(at time.Time) text.Safe {
	if at.Format(time.DateOnly) == p.Began.Format(time.DateOnly) {
		return text.Clean(at.Format(time.TimeOnly))
	}
	return text.Clean(at.Format(time.DateTime))
}

// incident prints the time, the lock, and a sentence with the cause and the victim.
func (p printer) incident(in *who.Incident, withEvidence bool) {
	style := output.Bold
	times := ""
	if isHigh(in) {
		style = output.Warning
	}
	if in.Count > 1 {
		times = fmt.Sprintf(", %d times", in.Count)
	}
	p.Line("%s  %s  %s  %s", p.clock(in.At), p.Paint(style, text.Clean(in.ID)),
		p.Paint(output.Bold, p.key(in.DB, in.Key)),
		safef("(%s, %s%s)", in.Severity, who.ConfidenceWord(in.Confidence), times))
	p.Paragraph(2, text.Clean(in.Summary))
	if withEvidence {
		p.evidence(in)
	}
}

func (p printer) evidence(in *who.Incident) {
	width := 0
	for _, s := range in.Evidence {
		width = max(width, len(s.Client))
	}
	for _, s := range in.Evidence {
		head := safef("%s  %-*s  ", s.At.Format("15:04:05.000"), width, s.Client)
		room := p.Width // 0 for no terminal
		if room > 0 {
			room = max(20, room-4-len(head))
		}
		for _, part := range text.Wrap(text.Clean(s.Text), room) {
			p.Line("    %s%s", p.Paint(output.Faint, head), part)
			head = text.Clean(strings.Repeat(" ", len(head)))
		}
	}
}

func (p printer) fix(in *who.Incident) { p.Paragraph(2, "Fix: "+text.Clean(in.Fix)) }
