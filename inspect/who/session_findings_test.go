package who

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect/trace"
	"dlock/lockcore/node"
)

func TestServersShowAnOverrun(t *testing.T) {
	t.Parallel()
	const release = `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0`
	l := startServers(t, 1)
	client := labtest.Client(t, l.Nodes()[0])
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for ctx, i := t.Context(), 0; ctx.Err() == nil; i++ {
			first, second := fmt.Sprint(tokenA, i), fmt.Sprint(tokenB, i)
			client.SetNX(ctx, "lock:healthy", first, time.Hour)
			client.SetNX(ctx, testKey, first, 100*time.Millisecond)
			for sleep(ctx, 30*time.Millisecond) == nil && !client.SetNX(ctx, testKey, second, time.Hour).Val() {
			}
			client.Eval(ctx, release, []string{testKey}, first)
			client.Eval(ctx, release, []string{testKey}, second)
			client.Eval(ctx, release, []string{"lock:healthy"}, first)
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	proven := func(f trace.Finding) bool {
		return f.ID == "overrun" && f.Confidence == trace.Confirmed && f.Overlap > 0
	}
	r, err := openSession(t, node.Options{}, l.URLs()...).Follow(ctx, Request{Any: true, Force: true}, func(r Report) {
		if slices.ContainsFunc(r.Findings, proven) {
			cancel()
		}
	})
	if err != nil || !slices.ContainsFunc(r.Findings, proven) || slices.ContainsFunc(r.Findings, func(f trace.Finding) bool { return f.Key != testKey }) {
		t.Errorf("%v: %+v", err, r.Findings)
	}
}

func TestAKeyIsFollowedOutOfAMigratingSlot(t *testing.T) {
	t.Parallel()
	url := labtest.StartCluster(t, 2).URL
	s, ctx, slot := openSession(t, node.Options{}, url), t.Context(), node.Slot(testKey)
	primaries, err := s.nodes[0].Primaries(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(primaries[0].Slots, func(r node.SlotRange) bool { return r.From <= slot && slot <= r.To }) {
		slices.Reverse(primaries)
	}
	do := func(addr string, args ...any) string {
		n, err := node.Open("redis://"+addr, node.Options{Timeout: 10 * time.Second, DialTimeout: 10 * time.Second})
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = n.Close() }()
		reply, err := n.Client().Do(ctx, args...).Text()
		if err != nil {
			t.Fatal(err)
		}
		return reply
	}
	from, to := primaries[0].Addr, primaries[1].Addr
	do(to, "cluster", "setslot", slot, "importing", do(from, "cluster", "myid"))
	do(from, "cluster", "setslot", slot, "migrating", do(to, "cluster", "myid"))
	contend(t, url)
	awaitNamesOf(t, s, Request{Keys: []string{testKey}, Force: true})
}

func TestContendedLocksAreKeptBeforeFinishedOnes(t *testing.T) {
	finished := trace.Lock{Key: "a", Free: true, Acquisitions: 1, FailedAttempts: 80}
	held, contended := trace.Lock{Key: "b", Held: true}, trace.Lock{Key: "c", FailedAttempts: 1, Waiters: make([]trace.Waiter, 1)}
	if byImportance(&contended, &held) >= 0 || byImportance(&held, &finished) >= 0 {
		t.Error("the order is not contended, held, finished")
	}
}
