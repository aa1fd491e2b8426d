package who

import (
	"context"
	"testing"
	"time"

	"dlock/lockcore/node"
)

func TestAnotherNodeWaitsUntilAllSamplesAreOver(t *testing.T) {
	var shared turn
	for range 2 { // as two shards or two sessions would
		if !shared.tryTake("n1", epoch) {
			t.Fatal("the same node has to wait")
		}
	}
	shared.leave(epoch.Add(time.Second))
	if shared.tryTake("n2", epoch.Add(time.Hour)) {
		t.Fatal("it is sampled beside a stream")
	}
	shared.leave(time.Time{})
	if shared.tryTake("n2", epoch) {
		t.Fatal("it is sampled beside an abandoned sample")
	}
	if !shared.tryTake("n2", epoch.Add(time.Second)) {
		t.Fatal("it does not get its turn")
	}
}

func TestTheSessionsOfADeploymentShareOneTurn(t *testing.T) {
	t.Parallel()
	urls := startServers(t, 2).URLs()
	first := openSession(t, node.Options{}, urls[0], urls[1])
	second := openSession(t, node.Options{}, urls[1], urls[0])
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	checked := false
	_, err := first.Follow(ctx, Request{Any: true, Persistent: true}, func(Report) {
		other := turnOf(second.nodes)
		other.mu.Lock()
		defer other.mu.Unlock()
		if other.streams > 0 {
			checked = true
			cancel()
		}
	})
	if err != nil || !checked || turnOf(second.nodes).streams != 0 {
		t.Errorf("%v; the running sample had the turn: %t", err, checked)
	}
}
