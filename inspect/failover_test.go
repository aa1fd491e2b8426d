package inspect

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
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

func TestAnUndoDuringAFailoverIsNotConfirmed(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{})
	host, port, _ := net.SplitHostPort(f.clients[0].Options().Addr)
	pair := func(a, b string) string { return fmt.Sprintf("*2\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n", len(a), a, len(b), b) }
	for key, beginsAfterWrite := range map[string]bool{"lock:before": false, "lock:after": true} {
		var undoing atomic.Bool
		stored := func() bool { return f.clients[0].Exists(t.Context(), key).Val() == 1 }
		sentinel := labtest.Answering(t, func(command []string) (string, bool) {
			switch {
			case !strings.EqualFold(command[0], "sentinel") || command[1] == "sentinels":
				return "-ERR unknown command\r\n", true
			case command[1] != "master":
				return pair(host, port), true
			case undoing.Load() && stored() == beginsAfterWrite:
				return pair("flags", "master,failover_in_progress"), true
			}
			return pair("flags", "master"), true
		})
		i := New(open(t, []string{"redis+sentinel://" + sentinel + "/main"}, node.Options{}), Config{})
		f.set(key, "1", 0, 1)
		release := forced(t, i, key)
		undoing.Store(true)
		if r := undone(t, i, release, OutNotReached); !r.FailedOver() || stored() != beginsAfterWrite {
			t.Errorf("%s: stored %v: %s", key, stored(), r.Why)
		}
	}
}
