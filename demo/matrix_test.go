package demo_test

import (
	"cmp"
	"flag"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

var wholeMatrix = flag.Bool("matrix", false, "run every scenario in every mode with every fault")

// cell is one run of the matrix. The zero fault is none.
type cell struct {
	scenario demo.Scenario
	mode     demo.Mode
	fault    demo.FaultInfo
}

// cells are each scenario in each mode, and each mode with each fault in one
// scenario or in all.
func cells() (all []cell) {
	for _, s := range demo.Scenarios {
		for _, m := range s.Modes {
			if info, _ := m.Info(); info.Service != "" {
				continue // TestServices starts their servers only once
			}
			all = append(all, cell{scenario: s, mode: m})
			for _, f := range demo.Faults {
				if (*wholeMatrix || s.Name == "wallet") && (f.Random || f.Rough) && (f.Name != "failover" || m == demo.Replica) {
					all = append(all, cell{s, m, f})
				}
			}
		}
	}
	return all
}

func TestMatrix(t *testing.T) {
	t.Parallel()
	// Runs mostly wait, so more of them fit than there are processors.
	room := make(chan struct{}, 4)
	var runs sync.WaitGroup
	for i, c := range cells() {
		// A clock needs embedded nodes; see labtest.Kinds.
		if labtest.UnderRace && !*wholeMatrix && (i%9 != 0 || c.fault.Name == "clock") {
			continue
		}
		if labtest.Quick() && !*wholeMatrix && i%23 != 0 {
			continue
		}
		room <- struct{}{}
		runs.Go(func() {
			defer func() { <-room }()
			t.Run(fmt.Sprintf("%s/%s/%s", c.scenario.Name, c.mode, cmp.Or(c.fault.Name, "calm")), c.run)
		})
	}
	runs.Wait()
}

func (c cell) run(t *testing.T) {
	conf := demo.Config{
		Scenario: c.scenario.Name, Mode: c.mode, Faults: demo.FaultsNone,
		Nodes: 3, Workers: 3, Resources: min(c.scenario.Resources, 3), Seed: 1,
	}
	if info, _ := c.mode.Info(); c.fault.Name == "clock" || !info.Lock {
		conf.Kind = lab.Embedded
	}
	d := run(t, conf)
	await := func(what string, ok func(demo.ModeTally) bool) {
		until(t, d, what, func(s demo.Status) bool {
			agree(t, s, s.Table[0])
			return ok(s.Table[0])
		})
	}
	goesOn := func(what string) {
		was := d.Status().Table[0]
		await(what, func(m demo.ModeTally) bool {
			return m.Ran > was.Ran+100*time.Millisecond && (m.Visits > was.Visits || m.Standstill > was.Standstill)
		})
	}
	await("a visit", func(m demo.ModeTally) bool { return m.Visits > 0 })
	if c.fault.Name == "" {
		await("work or a deadlock", func(m demo.ModeTally) bool { return m.Operations >= 3 || m.Deadlocks > 0 })
	} else {
		s := d.Status()
		targets := map[demo.Target]string{demo.OnNode: cmp.Or(s.Primary, "n1"), demo.OnWorker: demo.Holder, demo.OnResource: s.Locks[0]}
		inject(t, d, c.fault.Name, targets[c.fault.Target], 0)
		until(t, d, "the fault to be suffered", func(s demo.Status) bool {
			return s.Table[0].Deadlocks > 1 || !slices.ContainsFunc(s.Faults, func(f demo.ActiveFault) bool { return f.Name == "stop" || f.Name == "crash" })
		})
		goesOn("visits or a standstill under the fault")
		if c.fault.Target != demo.OnWorker {
			if err := d.HealAll(t.Context()); err != nil {
				t.Error(err)
			}
		}
	}
	goesOn("visits or a standstill")
	finish(t, d)
}

// agree checks a row's figures against one another.
func agree(t *testing.T, s demo.Status, m demo.ModeTally) {
	t.Helper()
	info, _ := m.Mode.Info()
	must := func(rule string, holds bool) {
		t.Helper()
		if !holds {
			t.Fatalf("it is not so that %s: %+v", rule, m)
		}
	}
	must("promises are kept", len(m.Broken) == 0)
	must("a visit has one outcome", m.Writes <= m.Operations && m.Operations+m.Refused+m.GaveUp <= m.Visits)
	must("a double entry is a visit", m.Violations <= m.DoubleEntries && m.DoubleEntries <= m.Visits)
	must("valid locks meet only where there are locks", info.Locks() || m.Violations == 0)
	must("only locks need nodes", info.Locks() || m.Losses+m.NoQuorum+m.Deadlocks == 0)
	must("only a fence refuses tokens", info.Fenced || m.Refused == 0)
	must("only versions conflict", m.Mode == demo.Optimistic || m.Conflicts == 0)
	must("no more is wrong than was stored", max(m.Store.Lost, m.Store.Twice) <= m.Store.Entries)
	must("all damage is lost updates", m.Store.Damaged() == (m.Store.Lost > 0) && m.Store.Twice <= m.Store.Lost)
	must("a phone too many is a lost update", m.Scenario != "flash-sale" || m.Store.Oversold <= m.Store.Lost)
	must("damage takes two inside", !m.Store.Damaged() || m.DoubleEntries > 0)
	must("waits fit into the run", m.WaitP50 <= m.WaitP99 && m.WaitP99 <= m.WaitMax && m.WaitMax <= max(m.Ran, 1) && m.Standstill <= m.Ran)
	must("a tick is missed or stored", m.Missed <= m.Ticks && m.Ticks-m.Missed <= uint64(m.Store.Entries-m.Store.Twice))
	must("work left undone is told", m.Shortfall != "" || m.Missed == 0 && m.Standstill <= m.Ran/10)
	must("ordered locks do not deadlock", m.Scenario == "deadlock" || m.Deadlocks == 0)
	must("the store works", m.Failed == 0)
	if s.Mode != "" {
		return // the store's figures are older than the others
	}
	rows := uint64(1)
	if m.Scenario == "philosophers" || m.Scenario == "deadlock" {
		rows = 2
	}
	stored := uint64(m.Store.Entries)
	must("the store has what was written", rows*m.Writes <= stored && stored <= rows*(m.Writes+m.Visits-m.Operations))
	must("ticks follow the clock", m.Scenario != "cron" || m.Ticks == uint64(m.Ran/(100*time.Millisecond))*uint64(len(s.Locks)))
}
