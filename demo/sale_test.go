package demo_test

import (
	"slices"
	"sync"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// The default faults give each lock the same result, which only fencing changes.
func TestDefaultFaultsOfTheFlashSale(t *testing.T) {
	t.Parallel()
	// A holder that is not paused must keep its lock on a busy machine too, and CI's is the busiest.
	ttl := labtest.QuickSize(2*time.Second, 5*time.Second)
	var runs sync.WaitGroup // they mostly wait for a TTL, so all run at once
	defer runs.Wait()
	for _, c := range labtest.Sample(2, []struct {
		mode               demo.Mode
		verdict            string
		sold               int64
		accepted, rejected int64
	}{
		{demo.Redlock, "OVERSOLD", 120, 1, 0},
		{demo.Fenced, "CORRECT", 100, 0, 1},
		{"single+fence", "CORRECT", 100, 0, 1},
		{"advisory-nofence", "OVERSOLD", 120, 1, 0},
		{demo.Pessimistic, "CORRECT", 100, 0, 0},
		{demo.Naive, "STUCK", 0, 0, 0},
	}) {
		runs.Go(func() {
			t.Run(string(c.mode), func(t *testing.T) {
				if c.mode.Base() == demo.Advisory {
					labtest.Need(t, lab.Postgres)
				}
				d := run(t, demo.Config{
					Scenario: "flash-sale", Mode: c.mode, Nodes: 3, Workers: 3, Rate: 500, TTL: ttl, Paced: c.mode == demo.Pessimistic,
				})
				s := until(t, d, "the end of the sale", func(s demo.Status) bool { return s.Table[0].Sale.Stuck || !s.Table[0].Sale.SoldOut.IsZero() })
				got := finish(t, d)
				sale := s.Table[0].Sale
				if s.Mode != c.mode || got.Mode != c.mode {
					t.Errorf("the mode is %s, its results are those of %s", s.Mode, got.Mode)
				}
				if sale.Sold > got.Store.Entries || sale.Oversold() > got.Store.Oversold {
					t.Errorf("the database has %+v", got.Store)
				}
				if got.Losses > 1 {
					t.Errorf("%d holders lost their lock, but only one was paused", got.Losses)
				}
				// A plain DEL causes further races, and may by chance remove the stuck lock.
				if word, _ := sale.Verdict(); word != c.verdict && (c.mode != demo.Naive || word != "OVERSOLD") {
					t.Errorf("the verdict is %s, want %s", word, c.verdict)
				}
				if c.mode == demo.Naive {
					return
				}
				if got, want := []int64{sale.Sold, sale.StaleAccepted, sale.StaleRejected}, []int64{c.sold, c.accepted, c.rejected}; !slices.Equal(got, want) {
					t.Errorf("sold, stale writes accepted and rejected are %v, want %v", got, want)
				}
				if r := sale.Race; !r.Paused || r.Read != 70 || c.mode != demo.Pessimistic && (r.Found != 50 || r.First == "" || r.First == r.Late) {
					t.Errorf("the race is %+v", r)
				}
			})
		})
	}
}

// A sale that is watched shows that a lock works before it shows a paused holder.
func TestPacedSaleHasFaultsOnlyWhenAsked(t *testing.T) {
	t.Parallel()
	d := run(t, demo.Config{Mode: demo.Single, Nodes: 3, Workers: 3, Paced: true, SingleSale: true})
	ctx := t.Context()
	for i, step := range []struct {
		change        func() error
		mode          demo.Mode
		faults        bool
		rows, servers int
	}{
		{func() error { return nil }, demo.Single, false, 1, 1},
		{func() error { return d.SetScenario(ctx, "flash-sale") }, demo.None, false, 2, 3},
		{func() error { return d.SetMode(ctx, demo.Redlock) }, demo.Redlock, false, 3, 3},
		{func() error { return d.SetScene(ctx, demo.Sales[2]) }, demo.Redlock, true, 4, 3},
		{func() error { return d.SetScene(ctx, demo.Sales[1]) }, demo.Redlock, false, 4, 3},
		{func() error { return d.SetMode(ctx, demo.Replica) }, demo.Replica, true, 5, 1},
		{func() error { return d.SetScenario(ctx, "contention") }, demo.Single, false, 5, 1},
	} {
		if err := step.change(); err != nil {
			t.Fatal(err)
		}
		if s := d.Status(); s.Mode != step.mode || (s.Scenario.Weather != "") != step.faults || len(s.Table) != step.rows || len(d.LockURLs()) != step.servers {
			t.Errorf("step %d: mode %s, faults %q, %d results, locks on %q", i, s.Mode, s.Scenario.Weather, len(s.Table), d.LockURLs())
		}
	}
}

func TestOnlyASingleSaleKeepsItsResult(t *testing.T) {
	t.Parallel()
	config := demo.Config{Scenario: "flash-sale", Mode: demo.None, Nodes: 1, Workers: 1, Faults: demo.FaultsNone}
	until(t, run(t, config), "a second sale", func(s demo.Status) bool { return s.Sale.Number > 1 })

	config.Paced = true
	until(t, run(t, config), "a planned restock", func(s demo.Status) bool { return s.Sale.Restock.After(s.Sale.SoldOut) })

	config.SingleSale = true
	d := run(t, config)
	end := until(t, d, "the end of the sale", func(s demo.Status) bool { return !s.Sale.SoldOut.IsZero() })
	later := until(t, d, "more buyers", func(s demo.Status) bool { return s.Grants > end.Grants+10 })
	if s := later.Sale; s.Number != 1 || s.Sold != 100 || !s.Restock.IsZero() {
		t.Errorf("after its end the sale is %+v", s)
	}
}

func TestLeavingASingleSaleKeepsTheLockAndDropsPendingFaults(t *testing.T) {
	t.Parallel()
	d := run(t, demo.Config{Scenario: "flash-sale", Mode: demo.Single, Nodes: 1, Workers: 1, Faults: demo.FaultsNone, SingleSale: true})
	until(t, d, "the end of the sale", func(s demo.Status) bool { return !s.Sale.SoldOut.IsZero() })
	if err := d.Inject(t.Context(), "stop", demo.Holder, time.Minute); err != nil {
		t.Fatal(err)
	}
	if err := d.SetScenario(t.Context(), "contention"); err != nil {
		t.Fatal(err)
	}
	s := d.Status()
	if s.Mode != demo.Single || len(s.Faults) > 0 {
		t.Errorf("the mode is %s, with the faults %v", s.Mode, s.Faults)
	}
}
