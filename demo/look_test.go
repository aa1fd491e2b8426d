package demo_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// stopHolder starts two workers on one lock, and keeps the first holder inside.
func stopHolder(t *testing.T, m demo.Mode, ttl time.Duration) (d *demo.Demo, holder, lock string) {
	t.Helper()
	d = start(t, demo.Config{Kind: lab.Embedded, Scenario: "wallet", Mode: m, Nodes: 3, Workers: 2, Resources: 1, TTL: ttl, Faults: "0s stop holder 1h"})
	s := until(t, d, "a stopped holder", func(s demo.Status) bool { return len(s.Faults) == 1 && !s.Faults[0].Pending })
	return d, s.Faults[0].Target, s.Locks[0]
}

func TestLookCountsTheVotes(t *testing.T) {
	type votes = map[string]demo.Vote
	for mode, want := range map[demo.Mode]votes{
		demo.Naive:   {"n1": demo.VoteHolder},
		demo.Single:  {"n1": demo.VoteHolder},
		demo.Replica: {"r1": demo.VoteHolder},
		demo.Redlock: {"n1": demo.VoteMissing, "n2": demo.VoteMissing, "n3": demo.VoteMissing}, // the lease outlasts them
	} {
		t.Run(string(mode), func(t *testing.T) {
			d, holder, lock := stopHolder(t, mode, time.Hour)
			for node, fault := range map[string]string{"n1": "kill", "n2": "pause", "n3": "cut"} {
				if want[node] != demo.VoteMissing {
					continue
				}
				if err := d.Inject(t.Context(), fault, node, 0); err != nil {
					t.Fatal(err)
				}
			}
			labtest.Eventually(t, "the holder with its votes and its lease", func() bool {
				h := d.Look(t.Context()).Holds[lock]
				return h.Holder == holder && maps.Equal(h.Votes, want) && time.Until(h.Until).Round(time.Hour) == time.Hour
			})
		})
	}
}

func TestVisitsTellWhatCameOfALateWrite(t *testing.T) {
	for _, mode := range []demo.Mode{demo.Redlock, demo.Fenced} {
		t.Run(string(mode), func(t *testing.T) {
			t.Parallel()
			d, holder, _ := stopHolder(t, mode, time.Second)
			before := until(t, d, "a write of the next holder", func(s demo.Status) bool {
				return slices.ContainsFunc(s.Inside, func(v demo.Visit) bool {
					return v.Outcome.At.After(s.Faults[0].Since)
				})
			})
			if err := d.Inject(t.Context(), "wake", holder, 0); err != nil {
				t.Fatal(err)
			}
			var late demo.Visit
			until(t, d, "the late write", func(s demo.Status) bool {
				return slices.ContainsFunc(s.Inside, func(v demo.Visit) bool {
					late = v
					return !v.WokenAt.IsZero() && !v.To.IsZero()
				})
			})
			fenced := mode == demo.Fenced
			overwrote := slices.ContainsFunc(before.Inside, func(v demo.Visit) bool { return late.Overwrote(&v) && !v.Overwrote(&late) })
			if overwrote == fenced || (late.Outcome.RefusedFor > late.Fence) != fenced {
				t.Errorf("the late visit is %+v, overwrote: %v", late, overwrote)
			}
		})
	}
}

func TestStatusHasTheRenewalsOfHolders(t *testing.T) {
	t.Parallel()
	d := start(t, demo.Config{Kind: lab.Embedded, Nodes: 3, Workers: 3, TTL: 2 * time.Second})
	until(t, d, "a renewal during a visit", func(s demo.Status) bool {
		return slices.ContainsFunc(s.Renewals, func(r demo.Renewal) bool {
			return slices.ContainsFunc(s.Inside, func(v demo.Visit) bool {
				return v.Worker == r.Worker && v.Resource == r.Resource && v.From.Before(r.At) && v.To.After(r.At)
			})
		})
	})
}
