package who

import (
	"testing"
	"time"
)

// A node that seems to have been sampled without a client's attempts counts as missed by that client.
func TestForgottenSamplesAndGapsAreNoSampledTime(t *testing.T) {
	second := func(n int) time.Time { return epoch.Add(time.Duration(n) * time.Second) }
	log := tokenLog{nodes: []*nodeTokens{{name: "n1"}}}
	const gap = 80
	for i := range 100 {
		if i != gap {
			log.addUses(0, period{second(i), second(i + 1)}, nil)
		}
	}

	for at, want := range map[int]time.Duration{10: 0, 60: time.Second, gap: 0, 90: time.Second, 100: 0} {
		around := period{second(at - 1), second(at + 2)}
		if got := log.nodes[0].tracedDuring(around); got != want {
			t.Errorf("second %d: %v, want %v", at, got, want)
		}
	}
}
