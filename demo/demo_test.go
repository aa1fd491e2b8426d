package demo_test

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/testdata/leaktest"
)

func TestMain(m *testing.M) {
	if labtest.Quick() {
		labtest.SideBySide(max(4, runtime.GOMAXPROCS(0)))
		debug.SetGCPercent(400) // the Lua of embedded nodes makes much garbage
	}
	leaktest.Main(m)
}

// start starts a demo on nodes of the kind that the configuration names.
func start(t *testing.T, c demo.Config) *demo.Demo {
	t.Helper()
	if c.Kind == lab.Process {
		needServer(t)
	}
	return run(t, c)
}

// needServer skips a test where redis-server is missing.
func needServer(t *testing.T) {
	t.Helper()
	if _, ok := lab.FindServer(); !ok {
		if os.Getenv("DLOCK_REQUIRE_REDIS") == "1" {
			t.Fatal("redis-server is not installed")
		}
		t.Skip("redis-server is not installed")
	}
}

func until(t *testing.T, d *demo.Demo, what string, ok func(demo.Status) bool) demo.Status {
	t.Helper()
	var s demo.Status
	defer func() {
		if t.Failed() {
			t.Logf("waiting for this ended with %+v, nodes %+v, faults %+v: %s", s.Table, s.Nodes, s.Faults, what)
		}
	}()
	labtest.Eventually(t, what, func() bool {
		s = d.Status()
		return ok(s)
	})
	return s
}

func onEachKind(t *testing.T, test func(t *testing.T, kind lab.Kind)) {
	for _, kind := range labtest.Kinds() {
		t.Run(string(kind), func(t *testing.T) {
			test(t, kind)
		})
	}
}

// Not in parallel with others, as the next one: nodes that are starved of the
// processor answer too late for a quorum.
func TestWorkersContendAndNeverMeet(t *testing.T) {
	t.Parallel()
	onEachKind(t, func(t *testing.T, kind lab.Kind) {
		d := start(t, demo.Config{Kind: kind, TTL: 2 * time.Second, Seed: 1})
		s := until(t, d, "a dozen grants, some of them contended", func(s demo.Status) bool { return s.Grants >= 12 && s.Contended > 0 })
		if s.Violations != 0 || s.Kind != kind || len(s.Workers) != demo.DefaultWorkers || len(s.Nodes) != demo.DefaultNodes {
			t.Errorf("got %+v", s)
		}
	})
}

func TestLosingTheQuorumIsToldAndHeals(t *testing.T) {
	t.Parallel()
	onEachKind(t, func(t *testing.T, kind lab.Kind) {
		// Work lasts longer than what is left of the lease, as a rule.
		d := start(t, demo.Config{Kind: kind, TTL: time.Second, Seed: 1})
		until(t, d, "most resources taken", func(s demo.Status) bool {
			inside := 0
			for _, w := range s.Workers {
				if w.State == demo.Working {
					inside++
				}
			}
			return inside >= 4
		})
		for _, n := range []string{"n1", "n3", "n5"} {
			inject(t, d, "kill", n, 0)
		}
		s := until(t, d, "every worker to be without a lock for want of nodes", func(s demo.Status) bool {
			for _, w := range s.Workers {
				if w.State == demo.Working {
					return false
				}
			}
			return s.NoQuorum > 0 && s.Losses > 0
		})
		if s.Violations != 0 {
			t.Errorf("%d violations", s.Violations)
		}
		for _, n := range []string{"n1", "n3", "n5"} {
			inject(t, d, "restart", n, 0)
		}
		before := d.Status().Grants
		until(t, d, "new grants", func(s demo.Status) bool { return s.Grants > before+5 })
	})
}

func TestConfigIsChecked(t *testing.T) {
	t.Parallel()
	for _, c := range []demo.Config{{Nodes: -1}, {Nodes: 10}, {Workers: -1}, {Workers: 1000}, {Resources: -1}, {TTL: time.Millisecond}, {TTL: 25 * time.Hour}, {TTL: 1 << 62}, {Kind: "tin can"}, {Scenario: "x"}, {Mode: "x"}, {Faults: "x"}, {Store: "mysql://x"}, {Rate: 5}, {Rate: -1}, {Scenario: "philosophers", Mode: demo.Pessimistic}} {
		if d, err := demo.Start(context.Background(), c); err == nil {
			d.Stop()
			t.Errorf("%+v is accepted", c)
		}
	}
}
