package judge

import (
	"slices"

	"dlock/inspect/evidence"
)

// SharedFinding groups equal findings about single nodes.
type SharedFinding struct {
	NodeFinding          // the finding of the first node
	Alike       []string // the names of the others
}

// Shared groups findings about single nodes that differ only in text and time, in order of first occurrence.
func Shared(findings []NodeFinding) []SharedFinding {
	out := make([]SharedFinding, 0, len(findings))
	for _, f := range findings {
		if i := slices.IndexFunc(out, func(s SharedFinding) bool { return s.sameOf(f) }); i >= 0 {
			out[i].Alike = append(out[i].Alike, f.Nodes[0])
			continue
		}
		out = append(out, SharedFinding{NodeFinding: f})
	}
	return out
}

func (s SharedFinding) sameOf(f NodeFinding) bool {
	f.Text = s.Text
	f.Undated = s.Undated
	f.At = s.At
	aboutSingleNodes := len(s.Nodes) == 1 && len(f.Nodes) == 1
	return aboutSingleNodes && s.Finding == f.Finding && evidence.KindOf(s.ID).Is(evidence.SameOnNodes)
}

// Sentence is the finding's text, with all affected nodes.
func (s SharedFinding) Sentence() string {
	if len(s.Alike) == 0 {
		return s.Text
	}
	return s.Text + " Also affects " + list(s.Alike) + "."
}
