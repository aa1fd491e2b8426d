package lockinfo

import (
	"testing"

	"dlock/inspect"
	"dlock/ui/internal/words"
)

// A bug that a trace has found is still there while no client holds the lock.
func TestAHighFindingIsAnAlertBetweenTwoHolds(t *testing.T) {
	s := inspect.Snapshot{Scan: inspect.Progress{Match: []string{"lock:*"}, Passes: 1}}
	s.Target = inspect.Target{Topology: inspect.Single, Quorum: 1, Nodes: []inspect.NodeStatus{{Name: "n1", State: inspect.NodeUp}}}
	for severity, want := range map[inspect.Severity]string{inspect.High: "WARNING", inspect.Medium: "NO PROBLEMS"} {
		s.Locks = []*inspect.Lock{
			{ID: inspect.ID{Key: "lock:payouts"}, State: inspect.Expired, Findings: []inspect.Finding{{ID: "foreign-release", Severity: severity}}},
		}
		counts, _ := new(Counter).Count(&s, nil)
		if got := (words.Briefing{Snapshot: &s}).OfAll(counts.Census, words.Loss{}); string(got.Head.Label) != want {
			t.Errorf("%s: want %s, got %v", severity, want, got)
		}
	}
}
