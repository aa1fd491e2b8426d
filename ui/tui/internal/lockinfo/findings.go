package lockinfo

import (
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// What the list of findings has a row for. The header counts those rows that need attention now.

// FewLocks is how many locks may each have a row for the same finding. One cause,
// such as a node that is down, would otherwise hide all others.
const FewLocks = 5

// FindingKind is what findings that share a row have in common.
type FindingKind struct {
	id       string
	severity inspect.Severity
}

// KindOf returns the kind of a finding.
func KindOf(f *inspect.Finding) FindingKind { return FindingKind{f.ID, f.Severity} }

// needsAttention reports whether a finding is severe, or explains what is wrong now. A healthy system has many of
// the others, such as a long job or a client that could be safer.
func needsAttention(f *inspect.Finding, ofProblem bool) bool {
	return f.Severity == inspect.High || f.Severity == inspect.Medium && ofProblem
}

// IsToCheck reports whether the header counts a finding. l is its lock, or nil for a finding about nodes.
func IsToCheck(f *inspect.Finding, l *inspect.Lock) bool {
	if l != nil {
		return needsAttention(f, l.Status().Problem())
	}
	isAboutWorkingNode := f.ID == evidence.FindingNoPersistence || f.ID == evidence.FindingRestarted
	return needsAttention(f, !isAboutWorkingNode)
}

// Findings counts the rows of the list of findings that need attention now, and those of high severity among them.
func (t *Counts) Findings(s *inspect.Snapshot) (all, high int) {
	add := func(severity inspect.Severity, rows int) {
		all += rows
		if severity == inspect.High {
			high += rows
		}
	}
	for _, f := range NodeFindings(s) {
		if IsToCheck(&f.Finding, nil) {
			add(f.Severity, 1)
		}
	}
	for kind, locks := range t.findings {
		rows := locks
		if locks > FewLocks {
			rows = 1
		}
		add(kind.severity, rows)
	}
	return all, high
}

// NodeFindings are the rows about nodes.
func NodeFindings(s *inspect.Snapshot) []inspect.SharedFinding {
	return append(failedNodes(s), inspect.Shared(s.Findings)...)
}

// failedNodes has a finding for each node that cannot be read, unless a finding says so. These
// have no ID: they are states of nodes, without which the list would suggest that all is well.
func failedNodes(s *inspect.Snapshot) (rows []inspect.SharedFinding) {
	if s.Quorum().HidesAllLocks() {
		return nil // the screen raises an alarm, and an empty list says that findings are unknown
	}
	for _, n := range s.Target.Nodes {
		reports := func(f inspect.NodeFinding) bool {
			return evidence.KindOf(f.ID).Is(evidence.Outage) && slices.Contains(f.Nodes, n.Name)
		}
		if n.Up() || n.State == inspect.NodePending || slices.ContainsFunc(s.Findings, reports) {
			continue
		}
		state := " is unreachable"
		advice := "Restore " + n.Name + " (" + n.Addr + "); press enter to view it."
		if n.State == inspect.NodeDenied {
			state = " cannot be read"
			advice = "Check dlock's access to " + n.Name + " (" + n.Addr + "); press enter to view it."
		}
		rows = append(rows, inspect.SharedFinding{NodeFinding: inspect.NodeFinding{
			Nodes: []string{n.Name},
			Finding: inspect.Finding{
				Severity: inspect.Medium,
				Text:     n.Name + state + strings.TrimRight(": "+n.Error, ":. ") + ".",
				Advice:   advice,
			},
		}})
	}
	return rows
}
