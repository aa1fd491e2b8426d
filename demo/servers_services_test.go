package demo_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/consensus"
	"dlock/lockcore/node"
)

// grows waits until a metric of the newest results has grown.
func grows(t *testing.T, d *demo.Demo, what string, figure func(demo.ModeTally) uint64) {
	t.Helper()
	table := d.Status().Table
	last := len(table) - 1
	until(t, d, what, func(s demo.Status) bool { return figure(s.Table[last]) > figure(table[last]) })
}

func operations(m demo.ModeTally) uint64 { return m.Operations }

// Servers start slowly, so one demo goes through the faults and then through all scenarios.
func TestServices(t *testing.T) {
	t.Parallel()
	for mode, kind := range map[demo.Mode]lab.Kind{demo.Advisory: lab.Postgres, demo.Etcd: lab.Etcd, demo.ZooKeeper: lab.ZooKeeper} {
		t.Run(string(mode), func(t *testing.T) {
			t.Parallel()
			labtest.Need(t, kind)
			d := run(t, demo.Config{Scenario: "wallet", Mode: mode, Faults: demo.FaultsNone, Nodes: 1, Workers: 3, Resources: 2, TTL: 2 * time.Second})
			grows(t, d, "work", operations)
			pauseHolder(t, d, mode)
			killLeader(t, d, mode)
			for _, s := range demo.Scenarios {
				if s.Name == "wallet" {
					continue
				}
				if err := d.SetScenario(t.Context(), s.Name); err != nil {
					t.Fatal(err)
				}
				until(t, d, "work in "+s.Name, func(now demo.Status) bool {
					m := now.Table[len(now.Table)-1]
					return m.Mode == mode && (m.Operations+m.Deadlocks > 0 || s.Name == "contention" && m.Visits > 0)
				})
			}
			s, err := d.Finish(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range s.Table {
				agree(t, s, m)
			}
		})
	}
}

// pauseHolder has a holder lose its lock unawares, and sees its late write refused.
func pauseHolder(t *testing.T, d *demo.Demo, mode demo.Mode) {
	inject(t, d, "stop", "worker-1", time.Hour)
	old := until(t, d, "the pause", func(s demo.Status) bool { return s.Workers[0].State == demo.Stopped }).Workers[0]
	if mode == demo.Advisory {
		until(t, d, "all others to wait", func(s demo.Status) bool { return s.Table[0].Standstill > 0 })
		if h := d.Look(t.Context()).Holds[old.Resource]; h.Holder != old.Name || !h.Until.IsZero() || d.Status().Table[0].DoubleEntries > 0 {
			t.Errorf("the paused holder does not keep its lock: %+v", h)
		}
		inject(t, d, "evict", old.Resource, 0)
	}
	until(t, d, "a write of the next holder", func(s demo.Status) bool {
		return slices.ContainsFunc(s.Inside, func(v demo.Visit) bool {
			return v.Resource == old.Resource && v.Fence > old.Fence && !v.Outcome.At.IsZero()
		})
	})
	inject(t, d, "wake", old.Name, 0)
	until(t, d, "the refusal", func(s demo.Status) bool { return s.Table[0].Refused > 0 && s.Losses > 0 })
}

// killLeader sees work go on, under tokens that the store still takes.
func killLeader(t *testing.T, d *demo.Demo, mode demo.Mode) {
	if mode == demo.Advisory {
		inject(t, d, "pause", "p1", 0)
		grows(t, d, "a standstill", func(m demo.ModeTally) uint64 { return uint64(m.Standstill) })
		inject(t, d, "kill", "p1", 0)
		grows(t, d, "attempts in vain", func(m demo.ModeTally) uint64 { return m.NoQuorum })
		inject(t, d, "restart", "p1", 0)
	} else {
		old := until(t, d, "a leader", func(s demo.Status) bool { return s.Leader != "" }).Leader
		inject(t, d, "kill", old, 0)
		until(t, d, "another leader", func(s demo.Status) bool { return s.Leader != "" && s.Leader != old })
	}
	for range 4 { // more than may have been under way
		grows(t, d, "work", operations)
	}
}

func TestRunningEtcdIsLeftAsItWas(t *testing.T) {
	t.Parallel()
	url := labtest.Start(t, lab.Config{Kind: lab.Etcd, Nodes: 1}).URL()
	d := run(t, demo.Config{
		Scenario: "wallet", Mode: demo.Etcd, Etcd: strings.Replace(url, "etcd", "http", 1), Nodes: 1, Workers: 2, TTL: time.Hour,
		Faults: "0s kill n1; 0s crash holder",
	})
	s := until(t, d, "a lock that is left behind", func(s demo.Status) bool { return s.Table[0].Died > 0 })
	if len(s.Members) > 0 || !strings.Contains(s.Events[0].Text, "kill n1 skipped") {
		t.Errorf("members %v, events %v", s.Members, s.Events)
	}
	finish(t, d)
	c, err := consensus.OpenEtcd(url, node.Options{Timeout: labtest.Patience, DialTimeout: labtest.Patience})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	if err := c.Keys(t.Context(), "", func(kv consensus.KV) { t.Errorf("%s is left", kv.Key) }); err != nil {
		t.Error(err)
	}
}

func TestMissingProgramIsNamedAndTheModeGoesOn(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	d := run(t, demo.Config{Mode: demo.None, Nodes: 1, Workers: 1})
	since := d.Status().Since
	for _, m := range []demo.Mode{demo.Etcd, demo.ZooKeeper} {
		err := d.SetMode(t.Context(), m)
		if err == nil || !strings.Contains(err.Error(), "apt install "+string(m)) || !strings.Contains(err.Error(), "--"+string(m)) {
			t.Errorf("%s: %v", m, err)
		}
	}
	if s := d.Status(); s.Mode != demo.None || !s.Since.Equal(since) {
		t.Errorf("%q since %v", s.Mode, s.Since)
	}
}
