package demo_test

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

func setMode(t *testing.T, d *demo.Demo, m demo.Mode) {
	t.Helper()
	if err := d.SetMode(t.Context(), m); err != nil {
		t.Fatal(err)
	}
}

// The holder has the lock of the whole database and would keep it for an hour.
func TestPessimisticCanBeLeft(t *testing.T) {
	t.Parallel()
	d := run(t, demo.Config{Scenario: "wallet", Mode: demo.Pessimistic, Nodes: 1})
	inject(t, d, "stop", demo.Holder, time.Hour)
	until(t, d, "all others waiting", func(s demo.Status) bool { return s.Table[0].Stalled == 1 && s.Table[0].Unserved == 9 })
	setMode(t, d, demo.None)
	until(t, d, "writes", func(s demo.Status) bool { return s.Table[1].Writes > 0 })
}

// Buyers of the last sale and of the next one are at one shelf, in two rows.
func TestRowLocksAreJudgedByRow(t *testing.T) {
	t.Parallel()
	url := os.Getenv("DLOCK_TEST_POSTGRES")
	if url == "" {
		t.Skip("DLOCK_TEST_POSTGRES is not set")
	}
	d := run(t, demo.Config{Scenario: "flash-sale", Mode: demo.Pessimistic, Faults: demo.FaultsNone, Nodes: 1, Store: url})
	until(t, d, "several sales", func(s demo.Status) bool { return s.Table[0].Writes > labtest.Size[uint64](200, 500) })
	if got := finish(t, d); got.DoubleEntries != 0 {
		t.Error("two were in one row")
	}
}

func TestTheDeadlockNamesItsCircle(t *testing.T) {
	t.Parallel()
	d := run(t, demo.Config{Scenario: "deadlock", Mode: demo.Single, Nodes: 1, Workers: 3, Resources: 3, TTL: time.Minute})
	s := until(t, d, "a circle that lasts", func(s demo.Status) bool {
		return s.Circle != nil && strings.HasPrefix(s.Table[0].Why, "deadlock: worker-")
	})
	if want := "worker-1 waits for worker-2 (fork:2), who waits for worker-3 (fork:3), who waits for worker-1 (fork:1)"; s.Circle.String() != want {
		t.Errorf("the circle is %q", s.Circle)
	}
}

// No worker gets in, which keeps every guarantee. The row says so and why, and the
// mode can be left while the node hangs.
func TestAStandstillIsTold(t *testing.T) {
	t.Parallel()
	d := run(t, demo.Config{Scenario: "cron", Mode: demo.None, Nodes: 1, Workers: 2})
	inject(t, d, "pause", "n1", 0)
	setMode(t, d, demo.Single)
	m := until(t, d, "missed ticks", func(s demo.Status) bool { return s.Table[1].Ticks > 0 && s.Table[1].Standstill > 0 }).Table[1]
	if m.Missed != m.Ticks || m.WaitP50 == 0 || m.WaitMax < m.Standstill ||
		!strings.HasSuffix(m.Shortfall, "ticks missed") || m.Why != "its only node, n1, hung" {
		t.Errorf("%+v", m)
	}
	setMode(t, d, demo.Naive)
	until(t, d, "SETNX on its way", func(s demo.Status) bool { return s.Table[2].Standstill > 0 })
	setMode(t, d, demo.Single)
	// The node wakes to a SETNX that no EXPIRE follows.
	inject(t, d, "resume", "n1", 0)
	until(t, d, "work", func(s demo.Status) bool { return s.Table[1].Writes > 0 })
}

func TestEveryModeMeetsTheSameFaults(t *testing.T) {
	t.Parallel()
	for _, faults := range []string{demo.FaultsRandom, "0s kill n1; 10ms cut n2; 20ms pause n3"} {
		d := run(t, demo.Config{Kind: lab.Embedded, Mode: demo.None, Nodes: 3, Workers: 1, Faults: faults, Seed: 2})
		three := func(after string) string {
			var texts []string
			until(t, d, "three faults", func(s demo.Status) bool {
				texts = nil
				for _, e := range s.Events {
					texts = append(texts, e.Text)
				}
				texts = texts[slices.Index(texts, after)+1:]
				return len(texts) >= 3
			})
			return strings.Join(texts[:3], "; ")
		}
		first := three("")
		setMode(t, d, demo.Replica)
		if got := three("contention, mode replica"); got != strings.ReplaceAll(first, "n1", "r1") {
			t.Errorf("first %q, then %q", first, got)
		}
		if n1 := d.Status().Nodes[0]; n1.State != lab.Up {
			t.Errorf("n1 is still %s", n1.State)
		}
	}
}

// A node alone has no other node to restore the locks that it has lost.
func TestQuarantineCoversOnlyAQuorum(t *testing.T) {
	t.Parallel()
	for mode, node := range map[demo.Mode]string{demo.Redlock: "n1", demo.Single: "n1", demo.Replica: "r1"} {
		d := run(t, demo.Config{Scenario: "wallet", Mode: mode, Nodes: 3, Workers: 2, Quarantine: true})
		until(t, d, "visits", func(s demo.Status) bool { return s.Grants > 3 })
		inject(t, d, "empty", node, 0)
		before := d.Status().Grants
		until(t, d, "more visits", func(s demo.Status) bool { return s.Grants > before+3 })
		if got := finish(t, d); (len(got.Voided) == 0) != (mode == demo.Redlock) {
			t.Errorf("%s is voided by %q", mode, got.Voided)
		}
	}
}
