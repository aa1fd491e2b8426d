package judge

import (
	"reflect"
	"testing"
)

func TestShared(t *testing.T) {
	of := func(id, text string, nodes ...string) NodeFinding {
		return NodeFinding{Finding: Finding{ID: id, Severity: Medium, Text: text}, Nodes: nodes}
	}
	worse := of("restarted", "n5 was started 3s ago.", "n5")
	worse.Severity = High
	got := Shared([]NodeFinding{
		of("restarted", "n1 was started 3s ago.", "n1"),
		of("clock", "The clocks of n1 and n2 differ by 3s.", "n1", "n2"),
		of("restarted", "n2 was started 41s ago.", "n2"),
		of("clock", "The clocks of n1 and n3 differ by 3s.", "n1", "n3"),
		of("restarted", "n3 was started 3s ago, without its data.", "n3"),
		of("persistence", "n4 was started 3s ago.", "n4"),
		worse,
		of("restarted", "n6 was started 5s ago.", "n6"),
		of("quorum", "Nobody can lock."),
		of("quorum", "Nobody can lock."),
	})
	var said []string
	for _, s := range got {
		said = append(said, s.Sentence())
	}
	want := []string{
		"n1 was started 3s ago. The same applies to n2 and n6.",
		"The clocks of n1 and n2 differ by 3s.",
		"The clocks of n1 and n3 differ by 3s.",
		"n3 was started 3s ago, without its data.",
		"n4 was started 3s ago.",
		"n5 was started 3s ago.",
		"Nobody can lock.",
		"Nobody can lock.",
	}
	if !reflect.DeepEqual(said, want) {
		t.Errorf("%q", said)
	}
}
