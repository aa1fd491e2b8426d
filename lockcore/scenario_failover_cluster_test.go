package lockcore_test

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
	"dlock/lockcore/testdata/seedtest"
)

// Faults that only a cluster can have.
const (
	faultSwap     = "CLUSTER FAILOVER"
	faultOpenSlot = "slot moved"
)

// failovers is a history on a cluster, one of whose shards at a time fails over.
type failovers struct {
	*history
	set    labtest.Deployment
	shards []*shard
	owners []int // by resource, the shard that has its slot
	rng    *rand.Rand
	passed []failover
}

// failover is one that has happened.
type failover struct {
	resources map[string]bool // on that shard
	from, to  time.Time       // when the primary was well for the last time, and the replica had taken over
}

// A lock outlives its primary as far as the replica has it, and here the replica has
// everything: so there are no two holders, fencing tokens grow, and nothing is left
// behind, whatever else goes wrong.
func TestHistoriesWithFailovers(t *testing.T) {
	if testing.Short() {
		t.Skip("takes a quarter of a minute")
	}
	const shards = 3
	p := plan{
		seed: seedtest.Seed(t), nodes: 2 * shards, clients: 24, resources: 9, ttl: 4 * time.Second, rounds: 1 << 30,
		nodeTimeout: 100 * time.Millisecond, latency: 200 * time.Microsecond, crashes: 1, brisk: true,
		odds: odds{spike: 0.01, spikes: 150 * time.Millisecond, cutBefore: 0.003, cutAfter: 0.003, mute: 0.002, losePush: 0.05, latePush: 0.05},
	}
	set := labtest.StartReplicatedCluster(t, shards, "--cluster-replica-no-failover", "yes")
	set.NoticeAfter(t, time.Second)
	h := &failovers{history: newHistory(t, p, set.Lab), set: set, rng: rand.New(rand.NewPCG(p.seed, 2))}
	h.cluster = set.URL
	for _, n := range set.Lab.Nodes() {
		h.servers = append(h.servers, n.Addr())
	}
	for i := range shards {
		s := &shard{t: t}
		for j, n := range []int{i, shards + i} {
			s.servers[j], s.admin[j], s.sites[j] = set.Lab.Nodes()[n], h.admin[n], h.net.sites[n]
		}
		h.shards = append(h.shards, s)
	}
	for r := range p.resources {
		h.owners = append(h.owners, h.slot(r)*shards/node.SlotCount)
	}
	h.run(h.nemesis)
	h.countKept()
	h.judge()
}

// countKept counts the locks that were held when a fail-over began and still held when
// it was over.
func (h *failovers) countKept() {
	for _, g := range h.book.grants {
		<-g.settled
		for _, f := range h.passed {
			if f.resources[g.resource] && g.granted.Before(f.from) && g.end.After(f.to) {
				h.net.count("lock kept through a fail-over")
			}
		}
	}
}

func (h *failovers) key(resource int) string {
	return lockcore.Key(lockcore.DefaultPrefix, fmt.Sprint("r", resource))
}

func (h *failovers) slot(resource int) int { return node.Slot(h.key(resource)) }

// nemesis deals with one shard at a time, and with the clients beside that.
func (h *failovers) nemesis(clients []*client) {
	var beside sync.WaitGroup
	defer beside.Wait()
	beside.Go(func() { h.disturb(clients, rand.New(rand.NewPCG(h.plan.seed, 3))) })
	for {
		h.agree()
		h.failOver(h.rng.IntN(len(h.shards)))
		if h.pause(h.upTo(time.Second)) {
			return
		}
		h.agree()
		if h.rng.IntN(2) == 0 {
			h.moveSlot(h.rng.IntN(h.plan.resources))
		} else {
			h.forgetScripts()
		}
		if h.pause(h.upTo(time.Second)) {
			return
		}
	}
}

func (h *failovers) upTo(d time.Duration) time.Duration { return time.Duration(h.rng.Int64N(int64(d))) }

// agree waits until all servers tell the same of who has which slots. A replica that has
// not learned yet that a slot has moved away would take it back with a fail-over, and so
// lose what is in it.
func (h *failovers) agree() {
	h.t.Helper()
	labtest.Eventually(h.t, "the servers to agree on who has which slots", func() bool {
		var first string
		for i, c := range h.admin {
			slots, err := c.ClusterSlots(background).Result()
			if err != nil {
				return false
			}
			reported := owners(slots)
			if i == 0 {
				first = reported
			}
			if reported != first {
				return false
			}
		}
		return true
	})
}

// owners is who has which slots, as one text.
func owners(slots []redis.ClusterSlot) string {
	var has [node.SlotCount]string
	for _, s := range slots {
		for i := s.Start; i <= s.End; i++ {
			has[i] = s.Nodes[0].ID
		}
	}
	return fmt.Sprint(has)
}

func (h *failovers) failOver(i int) {
	s, f := h.shards[i], failover{resources: make(map[string]bool), from: time.Now()}
	for r, owner := range h.owners {
		f.resources[fmt.Sprint("r", r)] = owner == i
	}
	while := func() {
		f.to = time.Now()
		h.pause(h.upTo(h.plan.ttl))
	}
	switch h.rng.IntN(3) {
	case 0:
		h.net.count(faultKill)
		s.kill(while)
	case 1:
		h.net.count(faultStop)
		s.hang(while)
	default:
		h.net.count(faultSwap)
		s.swap()
		f.to = time.Now()
	}
	h.passed = append(h.passed, f)
}

// moveSlot moves a resource's slot to another shard, key by key.
func (h *failovers) moveSlot(resource int) {
	h.net.count(faultOpenSlot)
	from := h.owners[resource]
	to := (from + 1 + h.rng.IntN(len(h.shards)-1)) % len(h.shards)
	place := func(shard int) int { // among the lab's servers
		primary, _ := h.shards[shard].primary()
		return shard + primary*len(h.shards)
	}
	a, b := place(from), place(to)
	h.set.OpenSlot(h.t, h.slot(resource), a, b)
	keys := keysOf(h.key(resource))
	for _, i := range h.rng.Perm(len(keys)) {
		h.pause(h.upTo(100 * time.Millisecond))
		h.set.MoveKeys(h.t, a, b, keys[i])
	}
	h.pause(h.upTo(100 * time.Millisecond))
	h.set.CloseSlot(h.t, h.slot(resource), b)
	h.owners[resource] = to
}

func (h *failovers) forgetScripts() {
	h.net.count(faultScripts)
	for _, c := range h.admin {
		if err := c.ScriptFlush(background).Err(); err != nil {
			h.t.Fatal(err)
		}
	}
}

// disturb cuts clients off, and stops them.
func (h *failovers) disturb(clients []*client, rng *rand.Rand) {
	for !h.pause(time.Duration(rng.Int64N(int64(time.Second)))) {
		c, for_ := clients[rng.IntN(len(clients))], time.Duration(rng.Int64N(int64(h.plan.ttl)))
		switch rng.IntN(3) {
		case 0:
			h.net.count(faultCut)
			h.net.sites[rng.IntN(len(h.net.sites))].cutAll()
		case 1:
			h.net.count(faultFreeze)
			l := c.links[rng.IntN(len(c.links))]
			l.frozen.close()
			h.pause(for_)
			l.frozen.open()
		default:
			h.net.count(faultDoze)
			c.doze(for_, false, false)
		}
	}
}
