package demo

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"dlock/demo/store"
)

// Scenario is something that workers do with shared things.
type Scenario struct {
	Name string
	// Does says in a sentence what happens, Right what must be true at the
	// end whatever the mode.
	Does, Right string
	// Modes are those that it can run in.
	Modes []Mode
	// Workers, Resources and Rate are its defaults. Rate is the number of
	// buyers a second that arrive, 0 where workers come back by themselves.
	Workers, Resources, Rate int
	// TTL is that of its locks, [DefaultTTL] if 0.
	TTL time.Duration
	// Weather says in a sentence what happens to its workers by itself,
	// unless [Config] has other faults; "" is nothing.
	Weather string

	// item names a resource's lock and, except in a sale, its row. first is the
	// row's initial amount.
	item  func(i int) string
	first int64
	// period is how often each resource's job is due, 0 if none is.
	period time.Duration
	// needed is the rate to compare with, where nobody arrives.
	needed int
	// idle is how long a worker rests between two jobs, at most.
	idle [2]time.Duration
	// job is a key of jobs. With the function itself here, every package that shows a
	// [Status] would compile the generic types that a worker can reach.
	job string
}

// jobs make up what a worker does next.
var jobs = map[string]func(*worker) job{
	"contend": contend, "buy": buy, "tick": tick, "book": book, "dine in order": dine(true), "dine": dine(false), "touch": touch,
}

// job is one visit: which locks, in which order, how long inside, and what
// becomes of the item.
type job struct {
	// locks are the resources to lock, and items what stands for them in
	// the store, in the same order.
	locks, items []string
	// between is how long the worker waits between two locks.
	between time.Duration
	// together has it wait there until all others have their first lock, too.
	together bool
	// inside is how long it works between reading and writing.
	inside time.Duration
	// change decides, from what was read of an item, what to do; false
	// means that there is nothing to do. A job without one leaves the store alone.
	change func(read store.Item) (store.Entry, bool)
	// done, if not nil, is called after the visit with whether something
	// was done.
	done func(did bool)
}

var (
	allModes  = []Mode{None, Naive, Single, Replica, Redlock, Fenced, Optimistic, Pessimistic, Advisory, Etcd, ZooKeeper}
	saleModes = append(slices.Clone(allModes), singleFenced, advisoryUnfenced, etcdUnfenced, zooKeeperUnfenced)
	// lockModes are those for scenarios in which one worker holds several
	// things at once: a transaction that waits inside another one would wait
	// for its own worker.
	lockModes = []Mode{None, Naive, Single, Replica, Redlock, Fenced, Advisory, Etcd, ZooKeeper}
)

// phones is how many there are in each sale.
const phones = 100

// saleRate is how many buyers come to a sale in a second.
const saleRate = 5000

// balance is what is in the account at the start.
const balance = 10_000

// Scenarios are all scenarios. The first is the default.
var Scenarios = []Scenario{
	{
		Name: "contention", Does: "workers contend for a few locks, some for over a TTL",
		Right: "no update is lost", Modes: allModes, Workers: DefaultWorkers, Resources: DefaultResources,
		idle: [2]time.Duration{200 * time.Millisecond, 1500 * time.Millisecond}, item: resourceName, job: "contend",
	},
	{
		Name: "flash-sale", Does: "buyers compete for 100 phones, at 5,000 requests/s",
		Right: "exactly 100 phones are sold", Modes: saleModes, Workers: 12, Resources: 1, Rate: saleRate, TTL: time.Second, first: phones,
		Weather: "after order 30 a holder pauses for longer than the TTL, then writes; after order 80 a holder crashes",
		item:    numbered("sale:phone"), job: "buy",
	},
	{
		Name: "cron", Does: "all workers try to run a job that is due once per tick",
		Right: "the job runs once per tick", Modes: allModes, Workers: 8, Resources: 1,
		idle: [2]time.Duration{0, tickLength / 4}, item: numbered("cron:job"), job: "tick", period: tickLength,
	},
	{
		Name: "wallet", Does: "concurrent withdrawals and deposits on a few accounts",
		Right: "the balance matches the ledger and is never negative", Modes: allModes, Workers: 10, Resources: 2, first: balance,
		idle: [2]time.Duration{0, 20 * time.Millisecond}, item: numbered("wallet"), job: "book",
	},
	{
		Name: "philosophers", Does: "workers acquire two locks in the same order",
		Right: "no deadlock, and no lock has two holders", Modes: lockModes, Workers: 5, Resources: 5,
		idle: [2]time.Duration{0, 50 * time.Millisecond}, item: numbered("fork"), job: "dine in order",
	},
	{
		Name: "deadlock", Does: "workers acquire two locks in a cyclic order",
		Right: "deadlocks, which a fixed lock order would prevent", Modes: lockModes, Workers: 5, Resources: 5,
		idle: [2]time.Duration{0, 50 * time.Millisecond}, item: numbered("fork"), job: "dine",
	},
	{
		Name: "cost", Does: "workers lock and unlock in a loop, to measure throughput",
		Right: "the 5,000 ops/s that the flash sale needs", Modes: []Mode{Naive, Single, Replica, Redlock, Pessimistic, Advisory, Etcd, ZooKeeper}, Workers: 16, Resources: 16,
		needed: saleRate, item: numbered("shelf"), job: "touch",
	},
}

// FindScenario returns a scenario by its name.
func FindScenario(name string) (Scenario, error) {
	i := slices.IndexFunc(Scenarios, func(s Scenario) bool { return s.Name == name })
	if i < 0 {
		return Scenario{}, fmt.Errorf("unknown scenario; use %s", listed(Scenarios, func(s Scenario) string { return s.Name }))
	}
	return Scenarios[i], nil
}

// resourceNames are what the workers contend for. A larger demo numbers
// further ones.
var resourceNames = []string{
	"orders:settle:eu-west", "inventory:sku:55-0192", "billing:invoice:run",
	"search:reindex", "mail:digest:tue", "cart:checkout:88120", "report:daily:finance", "cache:warm:home",
}

func resourceName(i int) string {
	if i < len(resourceNames) {
		return resourceNames[i]
	}
	return fmt.Sprintf("tenant:migrate:%04d", i)
}

// numbered names resources prefix:1, prefix:2, …
func numbered(prefix string) func(i int) string {
	return func(i int) string { return fmt.Sprintf("%s:%d", prefix, i+1) }
}

// one is a job with one lock, on the item of the same name.
func one(resource string, inside time.Duration, change func(store.Item) (store.Entry, bool)) job {
	return job{locks: []string{resource}, items: []string{resource}, inside: inside, change: change}
}

func contend(w *worker) job {
	// Most work is short; some of it outlives the TTL, so that renewals are
	// seen.
	inside := w.between(400*time.Millisecond, 2500*time.Millisecond)
	if w.rand.IntN(5) == 0 {
		inside = w.between(w.round.ttl/2, w.round.ttl*3/2)
	}
	return one(resourceName(w.rand.IntN(w.round.resources)), inside, func(store.Item) (store.Entry, bool) {
		return store.Entry{Amount: 1}, true
	})
}

func touch(w *worker) job { return one(w.round.item(w.index%w.round.resources), 0, nil) }

// tickLength is how long a tick of the cron scenario is.
const tickLength = 100 * time.Millisecond

func tick(w *worker) job {
	// The item keeps the newest tick that was done; the entry brings it to
	// this one, and names it, so that a second time is found.
	return one(numbered("cron:job")(w.rand.IntN(w.round.resources)), w.between(time.Millisecond, tickLength/4), func(read store.Item) (store.Entry, bool) {
		now := int64(time.Since(w.round.started)/tickLength) + 1
		return store.Entry{Amount: now - read.Amount, Ref: now}, now > read.Amount
	})
}

func book(w *worker) job {
	resource := numbered("wallet")(w.rand.IntN(w.round.resources))
	amount := int64(w.rand.IntN(200) - 100)
	return one(resource, w.between(0, 5*time.Millisecond), func(read store.Item) (store.Entry, bool) {
		return store.Entry{Amount: amount}, read.Amount+amount >= 0
	})
}

func dine(ordered bool) func(*worker) job {
	return func(w *worker) job {
		n := w.round.resources
		left, right := w.index%n, (w.index+1)%n
		if ordered && left > right {
			left, right = right, left
		}
		j := job{
			between: w.between(0, 10*time.Millisecond), inside: w.between(5*time.Millisecond, 30*time.Millisecond),
			change: func(store.Item) (store.Entry, bool) { return store.Entry{Amount: 1}, true },
		}
		for _, fork := range []int{left, right} {
			name := numbered("fork")(fork)
			j.locks, j.items = append(j.locks, name), append(j.items, name)
		}
		if left == right { // a table for one has one fork
			j.locks, j.items = j.locks[:1], j.items[:1]
		}
		j.together = !ordered
		return j
	}
}

// rest is how long a worker rests after a job.
func (s Scenario) rest(r *rand.Rand) time.Duration {
	if s.idle[1] == 0 {
		return 0
	}
	return s.idle[0] + time.Duration(r.Int64N(int64(s.idle[1]-s.idle[0])+1))
}
