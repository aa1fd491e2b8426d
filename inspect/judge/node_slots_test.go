package judge

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestAdviceToRepairAClusterStopsTheClientsFirst(t *testing.T) {
	server := ServerFacts{Name: "n1", Answers: true}
	server.Facts.OpenSlots = &evidence.OpenSlots{ID: "a", Moves: []evidence.SlotMove{{Slot: 5, Peer: "b"}}}
	facts := DeploymentFacts{Topology: evidence.Cluster, Quorum: 1, Servers: []ServerFacts{server}, Uncovered: 1}

	repairs := 0
	for _, f := range facts.Findings(nil, time.Now()) {
		before, after, found := strings.Cut(f.Advice, "--cluster fix")
		if !found {
			continue
		}
		repairs++
		if !strings.Contains(before, "Stop the clients") || !strings.Contains(after, "granted again") {
			t.Errorf("%s: %s", f.ID, f.Advice)
		}
	}
	if repairs != 2 {
		t.Errorf("%d findings name the repair, want those of open and of uncovered slots", repairs)
	}
}
