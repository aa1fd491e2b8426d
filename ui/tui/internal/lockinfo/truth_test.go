package lockinfo

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/inspect/testdata/polltest"
	"dlock/ui/internal/words"
)

const twoHolders, deadHolder = "two holders", "a dead holder"

// noticed is how long each harm may last before the lock must have a problem status.
var noticed = map[string]time.Duration{twoHolders: 8 * time.Second, deadHolder: time.Minute}

type scenario struct {
	name string
	workload
	fault func(*world, *simClient)
	harm  string // what the fault must lead to
	nodes []int  // nil for one and five
	// unseen says that no read can show the harm, so that only dlock's statements are scored.
	unseen bool
	// values limits the scenario to "unique" or "constant" ones.
	values string
	// history is for how long the system runs and is watched before the usual two minutes.
	history time.Duration
	config  inspect.Config
}

func scenarios() []scenario {
	const s, m = time.Second, time.Minute
	short, long := workload{ttl: 30 * s, work: 8 * s}, workload{ttl: 2 * m, work: 20 * s}
	die := func(_ *world, c *simClient) { c.dead = true }
	// working lets the holder run on for long after the fault.
	working := func(fault func(*world, *simClient)) func(*world, *simClient) {
		return func(w *world, c *simClient) { c.done = w.now.Add(50 * s); fault(w, c) }
	}
	evict := func(w *world, _ *simClient) {
		for _, n := range w.nodes {
			n.value, n.evicted = "", n.evicted+1
		}
	}
	pause := working(func(w *world, c *simClient) { c.pausedUntil = w.now.Add(12 * s) })
	soonStuck := inspect.Config{StuckAfter: 30 * s}
	afterThreeWeeks := soonStuck
	afterThreeWeeks.Memory = threeWeeksOfExpiries{}
	return []scenario{
		{name: "a cache key", workload: workload{ttl: 5 * s, work: s, marker: true}, values: "constant"},
		{name: "once per period", workload: workload{ttl: m, work: s, marker: true, named: true}, values: "constant", history: 3 * m},
		{name: "a daily key", workload: workload{ttl: 24 * time.Hour, work: s, marker: true}, values: "constant", config: afterThreeWeeks},
		{
			name: "a flag that any client clears", workload: workload{ttl: 30 * s, work: s, marker: true, cleared: 7 * s, rest: s},
			values: "constant", history: 20 * m, nodes: []int{1},
		},
		{name: "an old leader", workload: workload{ttl: 10 * s, renew: 3 * s, work: 24 * time.Hour, named: true}, config: soonStuck},
		{name: "a job at 60% of its TTL", workload: workload{ttl: 10 * s, work: 6 * s, rest: 2 * s}},
		{name: "short holds", workload: short},
		{name: "holds shorter than a refresh", workload: workload{ttl: 30 * s, work: s / 2}},
		{name: "holds that use most of the TTL", workload: workload{ttl: 6 * s, work: 5800 * time.Millisecond}},
		{name: "short holds with a long TTL", workload: workload{ttl: 10 * m, work: 30 * s}},
		{name: "short holds on a full cache", workload: workload{ttl: 30 * s, work: 8 * s, evicts: true}},
		{name: "a leader", workload: workload{ttl: 10 * s, renew: 3 * s, work: 24 * time.Hour}},
		{name: "a leader with a long TTL", workload: workload{ttl: 2 * m, renew: 40 * s, work: 24 * time.Hour}},
		{name: "a minority restarts", workload: long, nodes: []int{5}, fault: func(w *world, c *simClient) { c.done = w.now.Add(20 * s); w.restart(2) }},
		{
			name: "a failover keeps the lock", workload: long, nodes: []int{1},
			fault: func(w *world, c *simClient) { c.done = w.now.Add(15 * s); w.failOver(true) },
		},

		{name: "a holder dies", workload: workload{ttl: 9 * m, work: 8 * s}, fault: die, harm: deadHolder},
		{name: "a holder without a TTL dies", workload: workload{work: 8 * s}, fault: die, harm: deadHolder},
		{name: "a holder that renews dies", workload: workload{ttl: 3 * m, renew: 5 * s, work: 3 * m}, fault: die, harm: deadHolder},
		{
			name: "waiters reset the TTL of a dead holder", workload: workload{ttl: 30 * s, work: 8 * s, resets: true},
			fault: die, harm: deadHolder, unseen: true,
		},
		{name: "a holder pauses", workload: workload{ttl: 6 * s, renew: 2 * s, work: 5 * m, named: true}, harm: twoHolders, fault: pause},
		// Without a history of releases, this is what a cache key looks like.
		{
			name: "an anonymous holder pauses", workload: workload{ttl: 6 * s, renew: 2 * s, work: 5 * m},
			harm: twoHolders, fault: pause, values: "constant", unseen: true,
		},
		{
			name: "a holder overruns after healthy holds", workload: workload{ttl: 10 * s, work: 6 * s, rest: 2 * s},
			fault: working(func(*world, *simClient) {}), harm: twoHolders, history: m,
		},
		{
			name: "a holder overruns", workload: workload{ttl: 10 * s, work: 8 * s},
			fault: working(func(*world, *simClient) {}), harm: twoHolders, values: "unique",
		},
		{name: "a majority restarts", workload: long, fault: working(func(w *world, _ *simClient) { w.restart(len(w.nodes)/2 + 1) }), harm: twoHolders},
		{
			name: "a failover loses the lock", workload: long, nodes: []int{1},
			fault: working(func(w *world, _ *simClient) { w.failOver(false) }), harm: twoHolders,
		},
		{name: "the lock is evicted", workload: long, fault: working(evict), harm: twoHolders},
	}
}

// TestStatusAgreesWithTheTruth watches simulated clients with the default settings.
func TestStatusAgreesWithTheTruth(t *testing.T) {
	for _, sc := range scenarios() {
		for _, nodes := range labtest.Size([]int{1}, []int{1, 5}) {
			for _, value := range []string{"unique", "constant"} {
				if sc.nodes != nil && !slices.Contains(sc.nodes, nodes) || sc.values != "" && sc.values != value {
					continue
				}
				t.Run(fmt.Sprintf("%s/%d nodes/%s", sc.name, nodes, value), func(t *testing.T) {
					for seed := uint64(0); seed < labtest.Size[uint64](1, 5) && !t.Failed(); seed++ {
						synctest.Test(t, func(t *testing.T) { score(t, sc, newWorld(sc.workload, nodes, value == "constant", seed), seed) })
					}
				})
			}
		}
	}
}

func score(t *testing.T, sc scenario, w *world, seed uint64) {
	w.fault, w.faultAt = sc.fault, w.faultAt.Add(sc.history)
	ctx, stop := context.WithTimeout(t.Context(), sc.history+2*time.Minute)
	defer stop()
	var (
		counter   Counter
		counts    Counts
		harmSince time.Time
		harmed    bool
		start     = time.Now()
	)
	_ = polltest.New(w, sc.config).Watch(ctx, func(s inspect.Snapshot) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.catchUp()
		w.watched = true
		counts, _ = counter.Count(&s, counts.Queues)
		b := words.Briefing{Voice: words.Voice{Live: true}, Snapshot: &s, Now: s.At}
		summary, l := b.OfAll(counts.Census, words.LossOf(&s)), ByID(&s, inspect.ID{Key: simKey})
		var status inspect.Status
		if l != nil {
			status = l.Status()
		}
		harm := w.harm()
		harmed = harmed || harm == sc.harm
		if harm == "" {
			harmSince = s.At
		}
		// An evicted value that the next holder writes again looks renewed. Only the node's finding can warn.
		warned := w.constant && w.nodes[0].evicted > 0 && summary.Level == words.LevelWarning
		isRightlyDegraded := status.Name == inspect.StatusDegraded && w.isDegraded()
		isAlarm := status.Problem() && !isRightlyDegraded
		wrong := ""
		switch healthy := (sc.harm == "" || w.struck.IsZero()) && w.ttl > 0 && s.Target.Up() >= s.Target.Quorum; {
		case harm != "" && harm != sc.harm:
			wrong = "the simulation has " + harm
		case harm != "" && !sc.unseen && s.At.Sub(harmSince) > noticed[harm] && !status.Problem() && !warned:
			wrong = "no problem status during " + harm
		case healthy && (isAlarm || strings.HasPrefix(string(summary.Head.Label), string(words.Lost))):
			wrong = "a problem on a healthy system"
		case l != nil:
			wrong = falseStatement(w, b, l)
		}
		if wrong != "" && ctx.Err() == nil {
			t.Errorf("seed %d, at %v (fault at %v): %s\n%s; summary %v\n%v", seed, s.At.Sub(start), w.struck.Sub(start),
				wrong, words.StatusWord(status), summary.Head, s.Events[max(0, len(s.Events)-4):])
			stop()
		}
	})
	if !t.Failed() && (!harmed || sc.fault != nil && w.struck.IsZero()) {
		t.Errorf("seed %d: the fault did not lead to %q", seed, sc.harm)
	}
}

// falseStatement returns what dlock states without a reservation although it is false, or "".
func falseStatement(w *world, b words.Briefing, l *inspect.Lock) string {
	const refresh = 2 * time.Second
	status, liveness := l.Status(), string(words.Describe(b, l).Of(words.FactLiveness).Short)
	holder, _ := l.Holder()
	happened := func(is func(inspect.Event) bool) bool { return slices.ContainsFunc(l.History, is) }
	held := l.State == inspect.Held && !l.Hot()
	switch {
	case held && holder.Token != w.stored():
		return "a quorum does not store " + holder.Token
	case held && !w.constant && !l.HeldSince.IsZero() && w.acquired.Sub(l.HeldSince) > refresh:
		return "the age is too high"
	case held && !w.constant && !l.HeldSince.IsZero() && !l.HeldIsMinimum && l.HeldSince.Sub(w.acquired) > 2*refresh:
		return "the age is too low"
	case status.Name == inspect.StatusSplit, status.Name == inspect.StatusBlocking && !status.Unconfirmed:
		return "no client is confirmed to be " + string(status.Name)
	case w.loss.IsZero() && happened(func(e inspect.Event) bool { return e.Forgotten() }):
		return "the lock was not lost"
	case w.expiry.IsZero() && happened(func(e inspect.Event) bool { return e.Kind == inspect.Ended && !e.Why().Has(inspect.CauseMaybeRenewed) }):
		return "the lock did not expire"
	case strings.Contains(liveness, "alive") && w.harm() == deadHolder,
		strings.HasPrefix(liveness, "stopped renewing") && w.struck.IsZero() && w.renew > 0,
		strings.HasPrefix(liveness, "stopped renewing") && !w.reset.After(w.acquired):
		return liveness
	case w.harm() == deadHolder && l.LikelyAwaited() && strings.Contains(string(b.OfLock(l).Do.Text), "No action"):
		return "no action needed"
	}
	return ""
}

type threeWeeksOfExpiries struct{ judge.NoMemory }

func (threeWeeksOfExpiries) Groups() inspect.Groups {
	return inspect.Groups{{Pattern: simKey, Endings: inspect.Endings{Expired: 21}, TTL: 24 * time.Hour}}
}
