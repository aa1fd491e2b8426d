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
	lost := of("restarted", "n3 was started 3s ago, without its data.", "n3")
	lost.DataLoss = true
	seen := of("restarted", "n7 restarted 4s ago.", "n7")
	seen.Restart, seen.At = true, 4
	later := of("restarted", "n8 restarted 2s ago.", "n8")
	later.Restart, later.At = true, 6
	got := Shared([]NodeFinding{
		of("restarted", "n1 was started 3s ago.", "n1"),
		of("clock", "The clocks of n1 and n2 differ by 3s.", "n1", "n2"),
		of("restarted", "n2 was started 41s ago.", "n2"),
		of("clock", "The clocks of n1 and n3 differ by 3s.", "n1", "n3"),
		lost,
		of("persistence", "n4 was started 3s ago.", "n4"),
		worse,
		of("restarted", "n6 was started 5s ago.", "n6"),
		of("quorum", "Nobody can lock."),
		of("quorum", "Nobody can lock."),
		seen,
		later,
		of("paused", "n1 has paused writes.", "n1"),
		of("paused", "n2 has paused writes.", "n2"),
	})
	var messages []string
	for _, s := range got {
		messages = append(messages, s.Sentence())
	}
	want := []string{
		"n1 was started 3s ago. Also affects n2 and n6.",
		"The clocks of n1 and n2 differ by 3s.",
		"The clocks of n1 and n3 differ by 3s.",
		"n3 was started 3s ago, without its data.",
		"n4 was started 3s ago.",
		"n5 was started 3s ago.",
		"Nobody can lock.",
		"Nobody can lock.",
		"n7 restarted 4s ago. Also affects n8.",
		"n1 has paused writes. Also affects n2.",
	}
	if !reflect.DeepEqual(messages, want) {
		t.Errorf("%q", messages)
	}
}
