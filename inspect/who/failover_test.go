package who

import (
	"errors"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

func TestAFailoverReplacesTheErrorOfTheOldPrimary(t *testing.T) {
	t.Parallel()
	cluster := labtest.StartReplicatedCluster(t, 1)
	s, request := openSession(t, node.Options{}, cluster.URL), Request{Any: true, Force: true}
	resolve := func() *server {
		servers, _, err := s.serversOf(t.Context(), 0, request)
		if err != nil {
			return nil
		}
		return servers[0]
	}
	old := resolve()
	if old == nil {
		t.Fatal("no primary")
	}
	old.Samples, old.Err = 1, errors.New("the server ended the sample early")
	if err := labtest.Client(t, cluster.Lab.Nodes()[1]).Do(t.Context(), "cluster", "failover", "takeover").Err(); err != nil {
		t.Fatal(err)
	}
	labtest.Eventually(t, "the replica is the primary", func() bool {
		srv := resolve()
		return srv != nil && srv != old
	})
	if got := s.resultOf(old); got.Replaced || got.Err == nil {
		t.Errorf("before a sample of the new primary: %+v", got)
	}
	r, err := s.Sample(t.Context(), request, nil)
	current := r.CurrentServers()
	if err != nil || len(current) != 1 || current[0].Addr == old.Addr {
		t.Fatalf("%v: %+v", err, r.Servers)
	}
	for _, srv := range r.Servers {
		if srv.Err != nil || srv.Samples == 0 {
			t.Errorf("after the failover: %+v", srv)
		}
	}
}

func TestSlotsWithoutAPrimaryAreNotCovered(t *testing.T) {
	t.Parallel()
	all := []node.Primary{{Slots: []node.SlotRange{{From: 0, To: 99}, {From: 101, To: node.SlotCount - 1}}}, {Slots: []node.SlotRange{{From: 100, To: 100}}}}
	if !coverAllSlots(all) || coverAllSlots(all[:1]) {
		t.Errorf("all slots: %t, without one: %t", coverAllSlots(all), coverAllSlots(all[:1]))
	}
}
