package record

import (
	"cmp"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// Restarts of a node that are no further apart than onceApart are one: servers are
// asked only now and then for how long they run. A node that was silent is asked
// anew, and then onceTogether is enough, within which those of several nodes are
// told as one.
const (
	onceApart    = 15 * time.Second
	onceTogether = 3 * time.Second
)

// moment is what happened at one, and in which words it was told last.
type moment struct {
	Found
	told string
	look int // the last one that told it
}

// once takes in what happened to nodes at one moment and is told of for a while
// after it, as more or less severe. It reports whether a finding is of that kind.
func (m *summing) once(f *inspect.NodeFinding) bool {
	if f.At == 0 {
		return false
	}
	id := f.ID + "\x00" + strings.Join(f.Nodes, "\x00")
	last, when, apart, text := m.moments[id], f.At.Time(), onceApart, cmp.Or(f.Undated, f.Text)
	if again := len(f.Nodes) == 1 && m.restarted[f.Nodes[0]]; again && f.ID == evidence.FindingRestarted {
		delete(m.restarted, f.Nodes[0])
		last = nil // however soon after the one before
	}
	if last != nil && last.look < m.out.Looks-1 {
		apart = onceTogether
	}
	switch {
	case last != nil && last.told == f.Text && apart == onceApart: // it was not worked out anew
	case last == nil || when.After(last.From.Add(apart)):
		last = &moment{Found: Found{Finding: f.Finding, Nodes: f.Nodes, From: when, To: when, Over: true, Once: true}}
		last.Text = text
		m.moments[id] = last
		m.past = append(m.past, last)
	case f.Severity.Rank() < last.Severity.Rank():
		last.Finding, last.Text = f.Finding, text
	}
	last.told, last.look = f.Text, m.out.Looks
	return true
}
