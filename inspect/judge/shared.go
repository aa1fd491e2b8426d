package judge

import (
	"slices"
	"strings"
)

// SharedFinding is a finding that is true of several nodes, each by itself.
type SharedFinding struct {
	NodeFinding          // as it was made of the first of them
	Alike       []string // the names of the others
	differs     bool     // some of them have other numbers
}

// Shared puts findings together that say the same, but for names and numbers,
// of one node each. The order is that of the first of each.
func Shared(findings []NodeFinding) []SharedFinding {
	out := make([]SharedFinding, 0, len(findings))
	for _, f := range findings {
		if i := slices.IndexFunc(out, func(s SharedFinding) bool { return s.sameOf(f) }); i >= 0 {
			out[i].Alike = append(out[i].Alike, f.Nodes[0])
			out[i].differs = out[i].differs || out[i].predicate() != f.predicate()
			continue
		}
		out = append(out, SharedFinding{NodeFinding: f})
	}
	return out
}

func (s SharedFinding) sameOf(f NodeFinding) bool {
	return len(s.Nodes) == 1 && len(f.Nodes) == 1 && s.ID == f.ID && s.Severity == f.Severity && s.Advice == f.Advice &&
		wording(s.Text, s.Nodes[0]) == wording(f.Text, f.Nodes[0])
}

// wording is what is left of a text without a node's name and all numbers.
func wording(s, name string) string {
	return strings.Map(func(c rune) rune {
		if c >= '0' && c <= '9' {
			return -1
		}
		return c
	}, strings.ReplaceAll(s, name, ""))
}

// predicate is the text after the name of the only node.
func (f NodeFinding) predicate() string { return strings.TrimPrefix(f.Text, f.Nodes[0]) }

// ofSeveral turns the pronouns of the finding about a restart into the plural.
var ofSeveral = strings.NewReplacer(" it lost", " they lost", " its locks", " their locks")

// Sentence is the finding in words, with all nodes it is about.
func (s SharedFinding) Sentence() string {
	if len(s.Alike) == 0 {
		return s.Text
	}
	// Only this finding is in the past tense, whose verbs fit several nodes too.
	if s.ID == "restarted" && !s.differs && len(s.Nodes) == 1 && s.predicate() != s.Text {
		return list(slices.Concat(s.Nodes, s.Alike)) + ofSeveral.Replace(s.predicate())
	}
	return s.Text + " Also affects " + list(s.Alike) + "."
}
