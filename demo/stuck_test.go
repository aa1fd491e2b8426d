package demo_test

import (
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo"
	"dlock/demo/lab"
)

// getStuck returns when all other workers wait for the stuck lock. The demo must have only that lock.
func getStuck(t *testing.T, d *demo.Demo) demo.StuckLock {
	t.Helper()
	inject(t, d, "stuck", "worker-1", 0)
	return until(t, d, "a dead holder and a queue", func(s demo.Status) bool {
		anyRuns := slices.ContainsFunc(s.Workers[1:], func(w demo.Worker) bool { return w.State != demo.Waiting })
		return s.Stuck.Held() && s.Workers[0].State == demo.Crashed && !anyRuns
	}).Stuck
}

func oneWallet(m demo.Mode, workers int) demo.Config {
	return demo.Config{Scenario: "wallet", Mode: m, Nodes: 3, Workers: workers, Resources: 1}
}

func clientOf(t *testing.T, n lab.Status) *redis.Client {
	c := redis.NewClient(&redis.Options{Addr: n.Addr})
	t.Cleanup(func() { c.Close() })
	return c
}

func TestWorkGoesOnAfterAStuckLockIsRemoved(t *testing.T) {
	t.Parallel()
	for _, m := range []demo.Mode{demo.Single, demo.Replica, demo.Fenced} {
		t.Run(string(m), func(t *testing.T) {
			t.Parallel()
			d := run(t, oneWallet(m, 3))
			stuck := getStuck(t, d)
			if d.Inject(t.Context(), "stuck", demo.Holder, 0) == nil {
				t.Error("a second lock got stuck")
			}

			d.BeforeRelease(stuck.Token)
			var longest time.Duration
			for _, n := range d.Status().Voters() {
				c := clientOf(t, n)
				longest = max(longest, c.PTTL(t.Context(), stuck.Key()).Val())
				const release = `return redis.call("GET", KEYS[1]) == ARGV[1] and redis.call("DEL", KEYS[1])`
				c.Eval(t.Context(), release, []string{stuck.Key()}, stuck.Token)
			}
			if longest < 30*time.Minute {
				t.Errorf("the stuck lock had a TTL of %v", longest)
			}

			s := until(t, d, "the next holder, and the worker's restart", func(s demo.Status) bool {
				return s.Stuck.Next != "" && s.Workers[0].State != demo.Crashed
			})
			if s.Stuck.Queued != 2 || s.Stuck.Expired || s.Stuck.Lost || len(s.Faults) > 0 {
				t.Errorf("it ended as %+v, with the faults %+v", s.Stuck, s.Faults)
			}
			got := finish(t, d)
			if got.Died != 1 || got.Violations > 0 || len(got.Voided) > 0 {
				t.Errorf("the results are %+v", got)
			}
		})
	}
}

func TestAStuckLockIsLostWhenItsNodesAreWiped(t *testing.T) {
	t.Parallel()
	d := run(t, oneWallet(demo.Single, 2))
	getStuck(t, d)
	inject(t, d, "wipe", "n2", 0)
	until(t, d, "the lock to outlast the wipe", func(s demo.Status) bool { return s.Stuck.Held() && !s.Stuck.Lost })

	inject(t, d, "wipe", "n1", 0)
	s := until(t, d, "the next holder", func(s demo.Status) bool { return s.Stuck.Next != "" })
	if !s.Stuck.Lost {
		t.Errorf("it ended as %+v", s.Stuck)
	}
}

func TestAStuckLockExpiresWithoutWaiters(t *testing.T) {
	t.Parallel()
	c := oneWallet(demo.Redlock, 1)
	c.Faults = "0s stuck holder 1s"
	s := until(t, run(t, c), "the expiry", func(s demo.Status) bool { return s.Stuck.Next != "" })
	if !s.Stuck.Expired || s.Stuck.Queued != 0 {
		t.Errorf("it ended as %+v", s.Stuck)
	}
}

func TestNoStuckKeyStaysOnANodeThatWasDown(t *testing.T) {
	t.Parallel()
	for _, changesMode := range []bool{false, true} {
		d := run(t, oneWallet(demo.Single, 2))
		getStuck(t, d)
		inject(t, d, "kill", "n1", 0)
		if changesMode {
			if err := d.SetMode(t.Context(), demo.Single); err != nil {
				t.Fatal(err)
			}
		}
		before := d.Status().Grants
		if err := d.HealAll(t.Context()); err != nil {
			t.Fatal(err)
		}
		until(t, d, "more work", func(s demo.Status) bool { return s.Grants > before && len(s.Faults) == 0 })
	}
}

// The workers get a quorum without that node, so a key that stays would show only after another fault.
func TestHealAllRemovesTheStuckKeyFromARestartedNode(t *testing.T) {
	t.Parallel()
	d := run(t, oneWallet(demo.Redlock, 1))
	stuck := getStuck(t, d)
	until(t, d, "a connection to each node, which the kill breaks", func(demo.Status) bool {
		vote := d.Look(t.Context()).Holds[stuck.Resource].Votes["n2"]
		return vote != demo.VoteUnknown
	})
	inject(t, d, "kill", "n2", 0)
	if err := d.HealAll(t.Context()); err != nil {
		t.Fatal(err)
	}

	for _, n := range d.Status().Nodes {
		if clientOf(t, n).Get(t.Context(), stuck.Key()).Val() == stuck.Token {
			t.Errorf("%s still has the stuck key", n.Name)
		}
	}
}

func TestStuckNeedsTheLockCore(t *testing.T) {
	t.Parallel()
	d := run(t, oneWallet(demo.None, 1))
	if d.Inject(t.Context(), "stuck", demo.Holder, 0) == nil || d.Status().Stuck.Active() {
		t.Error("a mode without locks has accepted the fault")
	}
}

func TestReleasingARunningHolderVoidsExclusion(t *testing.T) {
	t.Parallel()
	d := run(t, oneWallet(demo.Redlock, 1))
	d.BeforeRelease("another token")
	voided := finish(t, d).Voided
	if !slices.Equal(voided, []string{"force-release"}) {
		t.Errorf("voided by %q", voided)
	}
}
