package demo_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

func inject(t *testing.T, d *demo.Demo, name, target string, by time.Duration) {
	t.Helper()
	if err := d.Inject(t.Context(), name, target, by); err != nil {
		t.Fatal(err)
	}
}

// A worker that sleeps past its lease and wakes is what a lease cannot help
// and a fence can.
func TestStatusRemembersWaitsAndHealedFaults(t *testing.T) {
	t.Parallel()
	d := start(t, demo.Config{Kind: lab.Embedded, Nodes: 3, Workers: 3, Resources: 1, TTL: time.Second})
	for _, fault := range []string{"cut", "heal"} {
		if err := d.Inject(t.Context(), fault, "n2", 0); err != nil {
			t.Fatal(err)
		}
	}
	s := until(t, d, "a finished wait", func(s demo.Status) bool { return len(s.Waits) > 0 })
	if w := s.Waits[0]; w.Resource != s.Locks[0] || w.To.Before(w.From) {
		t.Errorf("the first wait is %+v", w)
	}
	if len(s.Healed) != 1 || s.Healed[0].Name != "cut" || s.Healed[0].Target != "n2" || s.Healed[0].Until.Before(s.Healed[0].Since) {
		t.Errorf("the healed faults are %+v", s.Healed)
	}
}

func TestAStoppedWorker(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		mode   demo.Mode
		refuse bool
	}{{demo.Redlock, false}, {demo.Fenced, true}} {
		t.Run(string(c.mode), func(t *testing.T) {
			t.Parallel()
			d := run(t, demo.Config{Scenario: "flash-sale", Faults: demo.FaultsNone, Mode: c.mode, Workers: 4, Nodes: 3, Rate: 500, Seed: 1})
			inject(t, d, "stop", demo.Holder, time.Hour)
			until(t, d, "a worker inside while another one is stopped there", func(s demo.Status) bool { return s.Table[0].DoubleEntries > 0 })
			// Others must write before it wakes.
			before := d.Status().Table[0].Writes
			until(t, d, "writes behind its back", func(s demo.Status) bool { return s.Table[0].Writes > before+1 })
			inject(t, d, "wake", demo.Holder, 0)
			until(t, d, "the sleeper to go on", func(s demo.Status) bool {
				return slices.ContainsFunc(s.Inside, func(v demo.Visit) bool { return !v.WokenAt.IsZero() && !v.To.IsZero() })
			})
			s := d.Status()
			i := slices.IndexFunc(s.Inside, func(v demo.Visit) bool { return !v.WokenAt.IsZero() })
			if v := s.Inside[i]; v.LeaseEnded.IsZero() || !v.Expired || v.LeaseEnded.After(v.WokenAt) || v.StoppedAt.IsZero() {
				t.Errorf("its visit is %+v", v)
			}
			got := finish(t, d)
			if got.Violations != 0 || len(got.Broken) != 0 {
				t.Error("both believed in their locks")
			}
			if c.refuse != (got.Refused > 0) || c.refuse == got.Store.Damaged() {
				t.Error("the fence does not make the difference")
			}
		})
	}
}

// Nodes that come and go within what a quorum bears let nobody in twice.
func TestRandomFaultsViolateNothing(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	for _, m := range []demo.Mode{demo.Redlock, demo.Fenced} {
		t.Run(string(m), func(t *testing.T) {
			t.Parallel()
			d := run(t, demo.Config{Scenario: "wallet", Mode: m, Workers: 6, Faults: demo.FaultsRandom, Seed: 7})
			s := until(t, d, "faults and grants", func(s demo.Status) bool { return len(s.Events) >= 6 && s.Grants > 50 })
			t.Log(s.Events)
			got := finish(t, d)
			if got.Violations != 0 || len(got.Broken) != 0 || len(got.Voided) != 0 || m == demo.Fenced && got.Store.Damaged() {
				t.Error("a promise is broken")
			}
		})
	}
}

// What two workers then do with the lock is a matter of luck; see TestPair for
// the loss itself.
func TestFailover(t *testing.T) {
	t.Parallel()
	onEachKind(t, func(t *testing.T, kind lab.Kind) {
		d := start(t, demo.Config{Kind: kind, Scenario: "wallet", Mode: demo.Replica, Nodes: 1, Resources: 3, Workers: 2, TTL: 2 * time.Second, Seed: 1})
		until(t, d, "some visits", func(s demo.Status) bool { return s.Grants > 10 })
		for _, primary := range []string{"r2", "r1"} {
			inject(t, d, "failover", "", 0)
			s := d.Status()
			if s.Primary != primary || len(s.Faults) != 1 || s.Faults[0].Name != "failover" {
				t.Fatalf("the primary is %s, faults %+v", s.Primary, s.Faults)
			}
			if err := d.Inject(t.Context(), "failover", "", 0); err == nil {
				t.Error("a failover to a dead replica")
			}
			until(t, d, "visits on the new primary", func(now demo.Status) bool { return now.Grants > s.Grants+10 })
			inject(t, d, "rejoin", "", 0)
		}
		if got := finish(t, d); len(got.Broken) != 0 || !slices.Equal(got.Voided, []string{"failover"}) {
			t.Error("what no replica can promise is asked of it")
		}
	})
}

// A promise is taken back by what is done to a node that its locks stand on,
// and by nothing else: not by what happens elsewhere, nor by what cannot be
// done.
func TestOnlyWhatTouchesAModeVoidsIt(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		mode   demo.Mode
		spared []string
		hit    string
	}{
		{demo.Single, []string{"n2", "n3"}, "n1"},
		{demo.Replica, []string{"n1", "n2", "n3"}, "r1"},
		{demo.Redlock, []string{"r1", "r2"}, "n2"},
		{demo.Fenced, []string{"r1", "r2"}, "n3"},
	} {
		t.Run(string(c.mode), func(t *testing.T) {
			t.Parallel()
			d := run(t, demo.Config{Kind: lab.Embedded, Scenario: "wallet", Mode: demo.Replica, Workers: 2, Nodes: 3, Seed: 1})
			if err := d.SetMode(t.Context(), c.mode); err != nil {
				t.Fatal(err)
			}
			voided := func() []string {
				table := d.Status().Table
				return table[slices.IndexFunc(table, func(m demo.ModeTally) bool { return m.Mode == c.mode })].Voided
			}
			inject(t, d, "kill", c.hit, 0)
			if d.Inject(t.Context(), "clock", c.hit, time.Minute) == nil {
				t.Error("the clock of a dead node is set")
			}
			inject(t, d, "restart", c.hit, 0)
			for _, node := range c.spared {
				inject(t, d, "empty", node, 0)
				inject(t, d, "clock", node, time.Minute)
			}
			if got := voided(); len(got) != 0 {
				t.Errorf("%q took the promise back", got)
			}
			inject(t, d, "empty", c.hit, 0)
			inject(t, d, "clock", c.hit, time.Minute)
			if got := voided(); !slices.Equal(got, []string{"empty", "clock"}) {
				t.Errorf("only %q took the promise back", got)
			}
		})
	}
}

// A redis-server's clock is not the demo's to set, and a wish for it leaves the
// promise as it was.
func TestAClockThatCannotBeSetVoidsNothing(t *testing.T) {
	t.Parallel()
	d := start(t, demo.Config{Kind: lab.Process, Mode: demo.Single, Nodes: 1, Workers: 2, Seed: 1})
	if err := d.Inject(t.Context(), "clock", "n1", time.Minute); !errors.Is(err, lab.ErrNoClock) {
		t.Errorf("got %v", err)
	}
	if got := finish(t, d); len(got.Voided) != 0 {
		t.Errorf("%q took the promise back", got.Voided)
	}
}

// A naive lock of a worker that dies between its two steps stays for ever; one
// that overruns is deleted by whoever overran.
func TestNaiveShowsDamage(t *testing.T) {
	t.Parallel()
	t.Run("crash", func(t *testing.T) {
		t.Parallel()
		d := run(t, demo.Config{Scenario: "flash-sale", Faults: demo.FaultsNone, Mode: demo.Naive, Workers: 4, Nodes: 1, Seed: 1})
		inject(t, d, "crash", demo.Holder, 0)
		until(t, d, "a lock that is stuck", func(s demo.Status) bool {
			waiting := 0
			for _, w := range s.Workers {
				if w.State == demo.Waiting {
					waiting++
				}
			}
			return s.Table[0].Stuck == 1 && waiting == 4
		})
		before := d.Status().Grants
		// The next mode does not inherit it.
		if err := d.SetMode(t.Context(), demo.Single); err != nil {
			t.Fatal(err)
		}
		until(t, d, "buyers", func(s demo.Status) bool { return s.Grants > before+10 })
	})
	t.Run("overrun", func(t *testing.T) {
		t.Parallel()
		d := run(t, demo.Config{Scenario: "flash-sale", Faults: demo.FaultsNone, Mode: demo.Naive, Workers: 4, Nodes: 1, Rate: 500, Seed: 1})
		inject(t, d, "stop", demo.Holder, time.Hour)
		until(t, d, "a second one inside", func(s demo.Status) bool { return s.Table[0].DoubleEntries > 0 })
		before := d.Status().Table[0].Writes
		until(t, d, "writes behind its back", func(s demo.Status) bool { return s.Table[0].Writes > before+1 })
		inject(t, d, "wake", demo.Holder, 0)
		until(t, d, "the sleeper's write", func(s demo.Status) bool { return s.Table[0].Store.Lost > 0 })
	})
}

func TestEvictionAndClock(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		do   func(t *testing.T, d *demo.Demo)
	}{
		{"evict", func(t *testing.T, d *demo.Demo) { inject(t, d, "evict", "orders:settle:eu-west", 0) }},
		{"clock", func(t *testing.T, d *demo.Demo) {
			inject(t, d, "clock", "n1", time.Minute)
			if err := d.HealAll(t.Context()); err != nil {
				t.Error(err)
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			d := run(t, demo.Config{Kind: lab.Embedded, Mode: demo.Single, Nodes: 1, Workers: 3, Resources: 1, TTL: 30 * time.Second, Seed: 1})
			until(t, d, "somebody inside", func(s demo.Status) bool {
				return slices.ContainsFunc(s.Workers, func(w demo.Worker) bool { return w.State == demo.Working })
			})
			// The holder may just have left; then the next one suffers it.
			for d.Status().Table[0].DoubleEntries == 0 {
				before := d.Status().Grants
				c.do(t, d)
				until(t, d, "another one inside", func(s demo.Status) bool { return s.Table[0].DoubleEntries > 0 || s.Grants > before })
			}
			if got := finish(t, d); !slices.Equal(got.Voided, []string{c.name}) || len(got.Broken) != 0 {
				t.Error("the promise stands")
			}
		})
	}
}

// Whatever lasts is listed, and gone when all is healed.
func TestEveryFaultHeals(t *testing.T) {
	t.Parallel()
	onEachKind(t, func(t *testing.T, kind lab.Kind) {
		d := start(t, demo.Config{Kind: kind, Nodes: 3, Workers: 3, Mode: demo.Replica, TTL: 2 * time.Second})
		for _, f := range demo.Faults {
			if f.HealedBy == "" || f.Target == demo.OnWorker {
				continue
			}
			target := ""
			if f.Target == demo.OnNode {
				target = "n2"
			}
			err := d.Inject(t.Context(), f.Name, target, 0)
			if f.Name == "clock" && kind == lab.Process {
				if err == nil {
					t.Error("the clock of a redis-server was set")
				}
				continue
			}
			if err != nil {
				t.Fatalf("%s: %v", f.Name, err)
			}
			if s := d.Status(); len(s.Faults) != 1 || s.Faults[0].Name != f.Name || s.Faults[0].Target != target {
				t.Errorf("%s leaves %+v", f.Name, s.Faults)
			}
			if err := d.HealAll(t.Context()); err != nil {
				t.Fatalf("%s does not heal: %v", f.Name, err)
			}
			s := d.Status()
			if len(s.Faults) != 0 || slices.ContainsFunc(slices.Concat(s.Nodes, s.Pair), func(n lab.Status) bool { return n.State != lab.Up }) {
				t.Errorf("%s heals to %+v, %+v", f.Name, s.Faults, s.Nodes)
			}
		}
	})
}

// Faults that stand in each other's way are healed together, whichever came first.
func TestHealAllTogether(t *testing.T) {
	t.Parallel()
	healed := func(t *testing.T, d *demo.Demo) {
		t.Helper()
		if err := d.HealAll(t.Context()); err != nil {
			t.Error(err)
		}
		if s := d.Status(); len(s.Faults) != 0 {
			t.Errorf("after healing there are %+v", s.Faults)
		}
	}
	t.Run("the clock of a node that is down", func(t *testing.T) {
		t.Parallel()
		d := run(t, demo.Config{Kind: lab.Embedded, Faults: demo.FaultsNone, Workers: 1, Nodes: 3})
		inject(t, d, "clock", "n2", time.Minute)
		inject(t, d, "kill", "n2", 0)
		healed(t, d)
	})
	t.Run("a worker that is stopped, and the next one", func(t *testing.T) {
		t.Parallel()
		d := run(t, demo.Config{Kind: lab.Embedded, Faults: demo.FaultsNone, Workers: 1, Nodes: 1})
		inject(t, d, "stop", demo.Holder, time.Hour)
		inject(t, d, "stop", demo.Holder, time.Hour)
		until(t, d, "a worker that is stopped", func(s demo.Status) bool {
			return slices.ContainsFunc(s.Faults, func(f demo.ActiveFault) bool { return !f.Pending })
		})
		healed(t, d)
	})
}

func TestTargetsAreChecked(t *testing.T) {
	t.Parallel()
	d := run(t, demo.Config{Nodes: 1, Workers: 1})
	for _, f := range demo.Faults {
		bad := "nobody"
		if err := d.Inject(t.Context(), f.Name, bad, 0); err == nil || strings.Contains(err.Error(), bad) {
			t.Errorf("%s on nobody: %v", f.Name, err)
		}
	}
	if err := d.Inject(t.Context(), "earthquake", "n1", 0); err == nil {
		t.Error("there was an earthquake")
	}
	if err := d.Inject(t.Context(), "failover", "", 0); err == nil {
		t.Error("a failover of nothing")
	}
	if err := d.Stop(); err != nil {
		t.Fatal(err)
	}
	if err := d.Inject(context.Background(), "kill", "n1", 0); err == nil {
		t.Error("a demo that is over was broken")
	}
	if err := d.SetMode(context.Background(), demo.None); err == nil {
		t.Error("a demo that is over changed its mode")
	}
}

func TestFaultsTable(t *testing.T) {
	t.Parallel()
	names, keys := map[string]bool{}, map[string]bool{}
	for _, f := range demo.Faults {
		if names[f.Name] || keys[f.Key] || len(f.Key) != 1 || f.Does == "" {
			t.Errorf("%+v", f)
		}
		names[f.Name], keys[f.Key] = true, true
		if f.Done == "" && f.Name != "stuck" {
			t.Errorf("%s has no confirmation", f.Name)
		}
		if f.HealedBy != "" {
			if h, ok := demo.FindFault(f.HealedBy); !ok || h.Target != f.Target || h.HealedBy != "" {
				t.Errorf("%s is healed by %q", f.Name, f.HealedBy)
			}
		}
		// An advisory lock has no lease to outlast a broken connection. Its fence must hold all the same.
		if f.Random && (len(f.VoidsExclusion) > 0 && !slices.Equal(f.VoidsExclusion, []demo.Mode{demo.Advisory}) || len(f.VoidsStore) > 0) {
			t.Errorf("%s is random and voids a promise", f.Name)
		}
	}
}

// What is written as a script reads back as the same script.
func TestScriptRoundTrip(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		f := rapid.SampledFrom(demo.Faults).Draw(t, "fault")
		want := demo.Act{At: time.Duration(rapid.Int64Range(0, int64(time.Hour)).Draw(t, "at")), Fault: f.Name}
		if f.Target != demo.OnNothing {
			want.Target = rapid.StringMatching(`[a-z]+[-:][0-9]`).Draw(t, "target")
		}
		if f.Takes {
			want.By = time.Duration(rapid.Int64Range(0, int64(time.Hour)).Draw(t, "by"))
		}
		got, err := demo.ParseScript("# one\n\n " + want.String() + " # two")
		if err != nil || len(got) != 1 || got[0] != want {
			t.Fatalf("%q reads as %+v, %v", want, got, err)
		}
	})
}

func TestScriptErrors(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"secret kill n1":       "line 1",
		"1s kill n1\n2s":       "line 2",
		"1s explode n1":        "kill, restart",
		"1s kill":              "needs a node",
		"1s kill n1 5s":        "too many arguments",
		"1s slow n1 fast":      "a duration",
		"1s slow n1 -1s":       "greater than 0",
		"-1s kill n1":          "a time offset",
		"1s failover n1":       "too many arguments",
		"1s stop holder 1s 2s": "too many arguments",
	} {
		_, err := demo.ParseScript(text)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v", text, err)
		}
	}
	script, err := demo.ParseScript("5s restart n2; 1s kill n2\n3s clock n1 -10s")
	if err != nil || len(script) != 3 || script[0].Fault != "kill" || script[1].By != -10*time.Second || script[2].Fault != "restart" {
		t.Errorf("%+v, %v", script, err)
	}
}

func TestScriptAsPeopleTypeIt(t *testing.T) {
	for text, want := range map[string]string{
		"40 ms Slow N3 5 ms": "40ms slow n3 5ms", "0 s KILL n1": "0s kill n1",
		"1 min clock n1 +2 s": "1m0s clock n1 2s", "1s Evict Orders": "1s evict Orders",
		"1s pause Holder 9s": "1s stop holder 9s", "1s resume worker-2": "1s wake worker-2", "1s pause n2": "1s pause n2",
	} {
		if got, err := demo.ParseScript(text); err != nil || len(got) != 1 || got[0].String() != want {
			t.Errorf("%q reads as %v, %v", text, got, err)
		}
	}
}

func FuzzParseScript(f *testing.F) {
	f.Add("2s kill n2\n8s restart n2 # back\n")
	f.Add("1s slow n1 80ms; 2s heal n1")
	f.Fuzz(func(t *testing.T, text string) {
		script, err := demo.ParseScript(text)
		if err != nil {
			return
		}
		for i, act := range script {
			if act.At < 0 || i > 0 && act.At < script[i-1].At {
				t.Fatalf("%q is out of order: %v", text, script)
			}
			if again, err := demo.ParseScript(act.String()); err != nil || len(again) != 1 || again[0] != act {
				t.Fatalf("%q does not read back: %v, %v", act, again, err)
			}
		}
	})
}

func TestEvictReachesAPartitionedNode(t *testing.T) {
	t.Parallel()
	d := run(t, demo.Config{Kind: lab.Embedded, Mode: demo.Single, Nodes: 1, Workers: 1, Resources: 1})
	inject(t, d, "cut", "n1", 0)
	if err := d.Inject(t.Context(), "evict", "orders:settle:eu-west", 0); err != nil {
		t.Errorf("the only node is up, but evict failed: %v", err)
	}
}
