package lockcore_test

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore"
)

// Two holders show only if a second client happens to acquire the lock during a fault. This
// check needs no second client: the voting nodes that lack a valid lease's entry and a placeholder must be too
// few to deny it a quorum.

// voteOf returns the value of a key on node i, and whether that node is up and votes.
type voteOf func(i int, key string) (value string, votes bool)

// watchEntries checks a client's locks until its Locker is closed. That includes the locks
// which DoAll holds while it waits for the next one.
func (w *world) watchEntries(client string, l *lockcore.Locker) {
	for {
		select {
		case <-l.Closing():
			return
		case <-time.After(w.plan.ttl / 20):
		}
		for _, k := range l.Held() {
			go w.checkEntries(client, k)
		}
	}
}

func (w *world) checkEntries(client string, k *lockcore.Lock) {
	since := k.ValidSince()
	lacks := make(chan bool, w.plan.nodes)
	for i := range w.plan.nodes {
		go func() { // a node that hangs must not delay the verdict
			value, votes := w.voteOf(i, k.Key())
			lacks <- votes && value != k.Token().String() && !strings.HasSuffix(value, "/"+lockcore.DoubtOwner)
		}()
	}
	lacking := 0
	for range w.plan.nodes {
		if <-lacks {
			lacking++
		}
		// A renewal during the reads may stand on other nodes.
		if lacking > w.plan.nodes-lockcore.Quorum(w.plan.nodes) && k.ValidSince().Equal(since) && k.Valid() {
			w.book.wrong("%s: %q (fence %d, %d renewals) is valid for %v more, but %d voting nodes lack its entry",
				client, k.Resource(), k.Fence(), k.Renewals(), k.Remaining(), lacking)
			return
		}
	}
}

func (b *bubble) voteOf(i int, key string) (string, bool) {
	n := b.nodes[i]
	_, votes := n.marked()
	value, _ := n.redis.Get(key)
	return value, votes && !n.site.isDown() || b.plan.durable
}

// entryReader reads the servers through clients of its own.
func (h *history) entryReader() voteOf {
	const script = `return {redis.call('GET', KEYS[1]) or '', redis.call('GET', KEYS[2]) or '', redis.call('INFO', 'server')}`
	var clients []*redis.Client
	for _, admin := range h.admin {
		options := *admin.Options()
		options.PoolSize = 10_000 // after as many failed dials a pool pauses for a second
		c := redis.NewClient(&options)
		h.t.Cleanup(func() { _ = c.Close() })
		clients = append(clients, c)
	}
	return func(i int, key string) (string, bool) {
		got, err := clients[i].Eval(background, script, []string{key, "lock:node"}).StringSlice()
		if err != nil {
			return "", false
		}
		m, marked := lockcore.ParseMarker(got[1])
		return got[0], h.plan.durable || marked && m.Until.IsZero() && strings.Contains(got[2], "run_id:"+m.Run)
	}
}

// recoveryRaces is a plan in which nodes lose data and are recovered while votes for long
// leases are in flight.
func recoveryRaces(p *plan) {
	rng := rand.New(rand.NewPCG(p.seed, 4))
	*p = plan{
		seed: p.seed, nodes: 3, clients: 4, resources: 1, rounds: 4, guarded: p.seed%2 == 0,
		ttl: 1200 * time.Millisecond, brief: 150 * time.Millisecond, nodeTimeout: 200 * time.Millisecond, latency: time.Millisecond,
		skew:          []time.Duration{time.Minute, 600 * time.Millisecond, 0}[p.seed%3],
		quickRestarts: true, weights: map[string]int{faultSnapshot: 2, faultWipe: rng.IntN(2), faultFreeze: 4, faultCrash: rng.IntN(2)},
		odds: odds{spike: rng.Float64() * 0.1, spikes: 200 * time.Millisecond, cutBefore: rng.Float64() * 0.02, latePush: 0.2},
	}
}

func TestRandomSchedulesWithRecoveries(t *testing.T) {
	t.Parallel()
	var total summary
	for seed := range uint64(max(1, *seeds/25)) {
		p := plan{seed: seed}
		recoveryRaces(&p)
		for _, what := range p.run(t, &total) {
			t.Errorf("seed %d: %s", seed, what)
		}
	}
	t.Log(&total)
}
