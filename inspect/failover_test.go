package inspect

import (
	"slices"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
)

func TestFailoverFindings(t *testing.T) {
	t.Parallel()
	d := labtest.StartSentinel(t)
	only := func(want, not string) {
		t.Helper()
		var s Snapshot
		labtest.Eventually(t, want, func() bool {
			s, _ = fieldOn(t, d, Config{}).Look(t.Context())
			return slices.ContainsFunc(s.Findings, func(f NodeFinding) bool { return f.ID == want })
		})
		for _, f := range s.Findings {
			if f.ID == not || f.Severity != Low {
				t.Errorf("beside %s: %+v", want, f)
			}
		}
	}
	only("has-replicas", "promoted")
	f := fieldOn(t, d, Config{})
	f.set("data", "1", time.Hour, 1)
	labtest.Eventually(t, "the replica to follow", func() bool { return f.clients[1].Exists(t.Context(), "data").Val() == 1 })
	d.KillMaster(t)
	only("promoted", "has-replicas")
}
