package doctorcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/stores"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// maxAlike is how many locks are shown with the same finding before the rest is
// counted.
const maxAlike = 5

func writeDiagnosis(pg *output.Page, d diagnosis) {
	d.found = withoutRepeatedRisk(mergeNodes(d.found))
	writeAllFindings(pg, d)
	writeChecks(pg, d)
	writeScope(pg, d)
	pg.Line("%s", summaryOf(d.found, d.Snapshot))
}

// writeChecks adds what was measured, and a blank line.
func writeChecks(pg *output.Page, d diagnosis) {
	writeNodes(pg, d)
	writeFeatures(pg, d.features, d.featureErrors)
	writeReadEffects(pg, d)
	writeStatements(pg, &d.Snapshot)
	writeCosts(pg, d.costs)
	d.exporter.write(pg)
	if d.probe != nil {
		pg.Line("")
		d.probe.write(pg)
	}
	pg.Line("")
}

// writeAllFindings adds each kind of finding with its advice, and a blank line.
func writeAllFindings(pg *output.Page, d diagnosis) {
	advised := make(map[string]bool)
	for _, group := range alike(d.found) {
		writeFindings(pg, group)
		advice := group[0].Advice
		if !advised[advice] {
			pg.Paragraph(2, text.Clean(advice))
		}
		// All findings about one holder have its KILL statement, which is printed once.
		advised[advice] = stores.Of(d.Target.Store).ManualRelease
		pg.Line("")
	}
}

// mergeNodes makes one finding of those that several nodes share, as the live view does.
func mergeNodes(found []finding) []finding {
	var ofNodes []inspect.NodeFinding
	var ofLocks []finding
	for _, f := range found {
		if f.lock == nil {
			ofNodes = append(ofNodes, inspect.NodeFinding{Finding: f.Finding, Nodes: f.nodes})
		} else {
			ofLocks = append(ofLocks, f)
		}
	}

	var merged []finding
	for _, shared := range inspect.Shared(ofNodes) {
		f := finding{Finding: shared.Finding}
		f.Text = shared.Sentence()
		if len(shared.Alike) == 0 { // otherwise the sentence lists the nodes
			f.nodes = shared.Nodes
		}
		merged = append(merged, f)
	}
	merged = append(merged, ofLocks...)
	slices.SortStableFunc(merged, bySeverity)
	return merged
}

// withoutRepeatedRisk drops the finding that sums up the degraded locks, if each of them is printed with its risk.
func withoutRepeatedRisk(found []finding) []finding {
	degraded := 0
	for _, f := range found {
		if f.ID == evidence.FindingDegraded {
			degraded++
		}
	}
	if degraded == 0 || degraded > maxAlike {
		return found
	}
	return slices.DeleteFunc(found, func(f finding) bool { return f.ID == evidence.FindingBareQuorum })
}

// writeNodes adds the table of nodes, and says what could not be checked on them.
func writeNodes(pg *output.Page, d diagnosis) {
	s := d.Snapshot
	pg.Table(nodeTable(s))
	if members, _, unchecked := words.Members(s.Target); unchecked > 0 {
		pg.Line("%s; list all members in the URL and connect directly to check them", members)
	} else if members != "" {
		pg.Line("%s", members)
	}

	for _, n := range s.Target.Nodes {
		others := slices.DeleteFunc(slices.Clone(n.Denied), func(command string) bool {
			return slices.ContainsFunc(d.features, func(f feature) bool {
				return f.Node == n.Name && f.Name == command && f.State != available
			})
		})
		why := "are denied"
		if len(n.Removed) == len(n.Denied) {
			why = "were removed"
		}
		if len(others) > 0 {
			pg.Line("%s: some checks were skipped because these commands %s: %s",
				text.Clean(n.Name), why, text.Clean(strings.Join(others, ", ")))
		}
	}
}

// writeScope says which keys were checked, so that the summary is not taken for a verdict on all locks.
func writeScope(pg *output.Page, d diagnosis) {
	if len(d.Scan.Match) == 0 {
		return
	}
	scope := output.ScanScope(d.Scan)
	switch {
	case d.Scan.Chosen == nil, d.Scan.Unsurveyed: // only the globs were searched
	case d.Scan.Unsampled:
		scope += `; also checked the other names with "lock", but the server is too large or far for the rest: --all checks them`
	default:
		scope += "; also checked the other keys that are named like locks"
	}
	if d.Scan.Denied > 0 {
		scope += "; could not read " + words.Denied(d.Scan)
	}
	pg.Paragraph(0, scope)
	if d.Target.OnRedis() {
		pg.Paragraph(0, "A lock that looks like data is not checked. If work is stuck, run dlock why, "+
			"which also finds a lock by the attempts to acquire it.")
	}
}

// alike groups findings that say the same of different nodes or locks. The groups
// are in the order of their first findings.
func alike(found []finding) [][]finding {
	type kind struct {
		id, advice string
		severity   inspect.Severity
	}
	var groups [][]finding
	at := make(map[kind]int)
	for _, a := range found {
		k := kind{a.ID, a.Advice, a.Severity}
		i, ok := at[k]
		if !ok {
			i = len(groups)
			at[k] = i
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], a)
	}
	return groups
}

// writeFindings adds findings that are alike: what they are, where, and the evidence of each.
func writeFindings(pg *output.Page, group []finding) {
	first := group[0]
	title := pg.Paint(output.SeverityStyle(first.Severity), output.FindingTitle(first.Finding))
	if where := first.where(); where != "" && len(group) == 1 {
		title += "  " + pg.Paint(output.Bold, where)
	}
	pg.Line("%s", title)
	for _, a := range group[:min(maxAlike, len(group))] {
		sentence := text.Clean(a.Text)
		if a.lock != nil && len(group) > 1 {
			sentence = a.where() + ": " + sentence
		}
		pg.Paragraph(2, sentence)
	}
	if more := len(group) - maxAlike; more > 0 {
		pg.Paragraph(2, "and "+words.Number(more)+" more; -o json lists all")
	}
}

func (a finding) where() text.Safe {
	if a.lock != nil {
		return text.Argument(a.lock.Key)
	}
	return text.Clean(strings.Join(a.nodes, " "))
}

// summaryOf returns the last line: the findings by severity, and what was checked.
func summaryOf(found []finding, s inspect.Snapshot) string {
	in := output.Count(len(s.Target.Nodes), "node") + " and " + output.CountLocks(s.Locks)
	muted := len(slices.DeleteFunc(slices.Clone(s.Locks), func(l *inspect.Lock) bool { return !l.Muted }))
	if muted > 0 {
		in += fmt.Sprintf(" (%d muted)", muted)
	}
	if len(found) == 0 {
		return "checked " + in + ": no problems found"
	}
	var parts []string
	for _, severity := range []inspect.Severity{inspect.High, inspect.Medium, inspect.Low} {
		if n := countSeverity(found, severity); n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, severity))
		}
	}
	return "checked " + in + "; findings: " + strings.Join(parts, ", ")
}

// nodeTable has a row for each node.
func nodeTable(s inspect.Snapshot) *output.Table {
	type node = inspect.NodeStatus
	// Another store lacks a column if none of its nodes has a value.
	lacks := func(isKnown func(node) bool) bool {
		return !s.Target.OnRedis() && !slices.ContainsFunc(s.Target.Nodes, isKnown)
	}
	word := func(s string) text.Safe { return cmp.Or(text.CleanMax(s, 300), "?") }
	return output.NewTable(s.Target.Nodes, []output.ColumnOf[node]{
		{Title: "NODE", Cell: output.Plain.Cells(func(n node) text.Safe { return text.Clean(n.Name) })},
		{Title: "ADDRESS", DropOrder: 2, Cell: output.Faint.Cells(func(n node) text.Safe { return text.Clean(n.Addr) })},
		{Title: "STATE", Cell: stateCell},
		{
			Title: "ROLE", DropOrder: 3, Hide: lacks(func(n node) bool { return n.Role != "" }),
			Cell: output.Plain.Cells(func(n node) text.Safe { return word(words.Role(n.Role)) }),
		},
		{
			Title: "VERSION", DropOrder: 1, Hide: lacks(func(n node) bool { return n.Version != "" }),
			Cell: output.Plain.Cells(func(n node) text.Safe { return word(n.Version) }),
		},
		{
			Title: "LATENCY", AlignRight: true,
			Cell: output.Plain.Cells(func(n node) text.Safe { return output.OrUnknown(n.RTT, text.Latency) }),
		},
		{
			Title: "SKEW", AlignRight: true, Hide: lacks(func(n node) bool { return n.ClockOffset.Known }),
			Cell: output.Plain.Cells(func(n node) text.Safe { return words.Offset(n.ClockOffset) }),
		},
		{
			Title: "LOCKS", AlignRight: true,
			Cell: output.Plain.Cells(func(n node) text.Safe { return output.OrUnknown(n.Locks, words.Number) }),
		},
		{
			Title: "ERROR", MinWidth: 12,
			Cell: output.Faint.Cells(func(n node) text.Safe { return cmp.Or(text.CleanMax(n.Error, 300), "-") }),
		},
	})
}

func stateCell(n inspect.NodeStatus) output.Cell {
	c := output.Cell{Text: text.Clean(string(n.State))}
	if n.State != inspect.NodeUp {
		c.Style = output.Warning
	}
	return c
}
