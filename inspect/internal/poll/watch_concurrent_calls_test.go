package poll

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

func TestAGetKnowsANewOwnerOfASlotBeforeTheWatch(t *testing.T) {
	const key = "lock:a"
	i := inspectorOf(2, Config{})
	ownedBy := func(owner int16, p purpose) *inspection {
		in := newInspection(i, p)
		in.adopt(&store.Layout{Topology: evidence.Cluster, Servers: in.layout.Servers, Owners: []int16{owner}, Slot: func(string) int { return 0 }})
		return in
	}
	live, get := ownedBy(0, forWatch), ownedBy(1, forGet)
	held := heldFor(time.Hour)
	held.Asked = when(time.Now())
	sendReport(live, 0, store.Report{Answers: sampled(map[string]evidence.Sample{key: held})})
	get.copyFromWatch(live, []string{key})
	if _, copied := get.known[key].sample(0); copied || !live.known[key].there() {
		t.Error("the old owner's sample counts for the new one")
	}
}
