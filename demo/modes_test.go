package demo_test

import (
	"context"
	"testing"
	"time"

	"dlock/demo"
)

// run starts a demo with a short TTL, on redis-server nodes where they can be had:
// embedded ones are slow on a busy machine.
func run(t *testing.T, c demo.Config) *demo.Demo {
	t.Helper()
	if c.TTL == 0 {
		c.TTL = time.Second
	}
	d, err := demo.Start(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.Stop(); err != nil {
			t.Error(err)
		}
	})
	return d
}

// finish ends the demo and returns the tally of its only mode.
func finish(t *testing.T, d *demo.Demo) demo.ModeTally {
	t.Helper()
	s, err := d.Finish(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	if err := d.Stop(); err != nil {
		t.Error(err)
	}
	if len(s.Table) != 1 {
		t.Fatalf("a table of %d modes", len(s.Table))
	}
	t.Logf("%+v", s.Table[0])
	agree(t, s, s.Table[0])
	return s.Table[0]
}

func TestFlashSaleWithNothingOversells(t *testing.T) {
	t.Parallel()
	d := run(t, demo.Config{Scenario: "flash-sale", Mode: demo.None, Seed: 1})
	until(t, d, "more phones sold than there were", func(s demo.Status) bool { return s.Table[0].Store.Oversold > 0 })
	got := finish(t, d)
	if got.Store.Oversold == 0 || got.Store.Lost == 0 || got.DoubleEntries == 0 {
		t.Error("no damage")
	}
	if len(got.Broken) != 0 {
		t.Errorf("what promised nothing is reproached with %q", got.Broken)
	}
}

// The flash sale's own weather, the same for every way to lock, tells them
// apart: a lock that nobody can free, phones that were sold twice, or a write
// that was refused. None of it is more than what each promises.
func TestWeatherOfTheFlashSale(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		mode demo.Mode
		seen string
		ok   func(demo.ModeTally) bool
	}{
		{demo.Naive, "a lock that is stuck for ever, or damage", func(m demo.ModeTally) bool { return m.Stuck > 0 || m.Store.Damaged() }},
		{demo.Redlock, "a write of a process that had stalled", func(m demo.ModeTally) bool { return m.Store.Damaged() }},
		{demo.Fenced, "a refused write", func(m demo.ModeTally) bool { return m.Refused > 0 }},
	} {
		t.Run(string(c.mode), func(t *testing.T) {
			t.Parallel()
			d := run(t, demo.Config{Scenario: "flash-sale", Mode: c.mode, Nodes: 3, Workers: 4, Rate: 500, Seed: 1})
			until(t, d, c.seen, func(s demo.Status) bool { return c.ok(s.Table[0]) })
			got := finish(t, d)
			if got.Stalled+got.Died == 0 || len(got.Broken) != 0 || c.mode == demo.Fenced && got.Store.Damaged() {
				t.Error("a promise is broken")
			}
		})
	}
}

func TestModesThatPromiseAnExactStoreKeepIt(t *testing.T) {
	t.Parallel()
	for _, m := range []demo.Mode{demo.Fenced, demo.Redlock, demo.Single, demo.Replica, demo.Optimistic, demo.Pessimistic} {
		t.Run(string(m), func(t *testing.T) {
			t.Parallel()
			d := run(t, demo.Config{Scenario: "flash-sale", Mode: m, Faults: demo.FaultsNone, Seed: 1, Nodes: 3, Workers: 6})
			until(t, d, "two hundred buyers", func(s demo.Status) bool { return s.Table[0].Operations > 200 })
			got := finish(t, d)
			if got.Store.Damaged() || len(got.Broken) != 0 || got.Violations != 0 {
				t.Error("damage")
			}
		})
	}
}
