package demo

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dlock/demo/lab"
	"dlock/lockcore"
)

// shortestStandstill is the shortest pause that counts as a stall and not as a handover.
const shortestStandstill = 500 * time.Millisecond

// shortestRateRun is how long a mode must have run before its rate is judged, since workers first have to connect.
const shortestRateRun = time.Second

// progress tracks which workers wait and which work. A lock that is never granted violates
// no guarantee, so liveness is measured separately. The mutex of its results guards it.
type progress struct {
	waiting map[int]time.Time // since when, by worker
	waits   histogram         // those that are over
	longest time.Duration
	working int
	// stillSince is the start of the current stall, in which workers wait and none works; zero
	// without one. still is the sum of the finished stalls.
	stillSince time.Time
	still      time.Duration
}

// ask begins a worker's wait.
func (p *progress) ask(worker int, now time.Time) {
	if p.waiting == nil {
		p.waiting = make(map[int]time.Time)
	}
	p.waiting[worker] = now
	p.work(0, now)
}

// endWait ends a worker's wait, with the lock or without, and reports whether
// the worker was waiting.
func (p *progress) endWait(worker int, now time.Time) bool {
	since, ok := p.waiting[worker]
	if ok {
		delete(p.waiting, worker)
		p.addWait(now.Sub(since))
		p.work(0, now)
	}
	return ok
}

func (p *progress) addWait(d time.Duration) {
	p.waits.add(d)
	p.longest = max(p.longest, d, 1)
}

// work changes the number of workers that work.
func (p *progress) work(more int, now time.Time) {
	p.working += more
	switch still := p.working == 0 && len(p.waiting) > 0; {
	case still && p.stillSince.IsZero():
		p.stillSince = now
	case !still:
		p.still = p.standstill(now)
		p.stillSince = time.Time{}
	}
}

func (p *progress) standstill(now time.Time) time.Duration {
	if d := now.Sub(p.stillSince); !p.stillSince.IsZero() && d >= shortestStandstill {
		return p.still + d
	}
	return p.still
}

// fill writes the current metrics into s. A running wait counts with its time so far.
func (p *progress) fill(s *ModeTally, now time.Time) {
	all := progress{waits: p.waits, longest: p.longest}
	for _, since := range p.waiting {
		all.addWait(now.Sub(since))
	}
	s.WaitP50 = all.waits.quantile(0.50)
	s.WaitP99 = all.waits.quantile(0.99)
	s.WaitMax = all.longest
	s.Unserved += uint64(len(p.waiting))
	s.Standstill = p.standstill(now)
}

// shortfall says what work was left undone, and why if that is known.
func (t *tally) shortfall(s ModeTally) (what, why string) {
	rate := float64(s.Operations) / s.Ran.Seconds()
	switch {
	case s.Missed > 0:
		what = fmt.Sprintf("%d of %d ticks missed", s.Missed, s.Ticks)
	case s.Standstill > s.Ran/10:
		what = fmt.Sprintf("stalled for %.1fs of %.1fs", s.Standstill.Seconds(), s.Ran.Seconds())
	case t.slowNode != "":
		what = "slowed by " + t.slowNode
	case s.Ran >= shortestRateRun && rate < float64(t.minRate):
		// A fault or a refusal does not explain this: the mode may be too slow without them.
		return fmt.Sprintf("below %d ops/s", t.minRate), ""
	default:
		return "", ""
	}

	switch {
	case s.Stuck > 0:
		why = "a lock has no TTL and is never released"
	case s.Deadlocks > 0:
		why = "deadlock: " + t.circle.String()
	case t.outage != "":
		why = t.outage
	case s.Died+s.Stalled > 0:
		why = "workers waited for a crashed or paused holder"
	default:
		why = t.refusal
	}
	return what, why
}

// recordOutage records in the current mode's results that too few of its nodes are healthy,
// and why. The lock core only knows that a reply is missing.
func (d *Demo) recordOutage() {
	d.mu.Lock()
	defer d.mu.Unlock()
	r := d.round
	if r == nil || !r.mode.Locks() {
		return
	}

	only, nodes := d.neededNodes(r)

	var last ActiveFault
	var happened string
	ill := make(map[string]bool)
	for _, a := range d.active {
		f, _ := FindFault(a.Name)
		if f.outage == "" {
			continue
		}
		if a.Target == only || only == "" && d.standsOn(r, a.Target) {
			last = a
			happened = f.outage
			ill[a.Target] = true
		}
	}

	well := nodes - len(ill)
	need := lockcore.Quorum(nodes)
	if r.servers != nil && well > 0 { // a member that only the workers do not reach still votes
		members, _ := r.servers.status()
		well = len(slices.DeleteFunc(members, func(n lab.Status) bool { return n.State != lab.Up }))
	}
	if len(ill) > 0 && r.servers != nil && well >= need {
		r.count(func(t *tally) {
			t.outage = cmp.Or(t.outage, fmt.Sprintf("cluster member %s %s", last.Target, happened))
		})
	}
	if len(ill) == 0 || only == "" && well >= need {
		return
	}

	why := fmt.Sprintf("its only node, %s, %s", only, happened)
	if only == "" {
		why = fmt.Sprintf("needs %d of %d nodes but has %d, because %s %s",
			need, nodes, well, last.Target, happened)
	}
	r.count(func(t *tally) {
		if last.Name == "slow" {
			t.slowNode = last.Target
			why += fmt.Sprintf(" by %v", last.By)
			if due := d.config.nodeTimeout(r.setup); r.mode.Lock && r.mode.Mode != Naive && last.By >= due {
				why += fmt.Sprintf(", and the node timeout is %v", due)
			}
		}
		t.outage = why
	})
}

// neededNodes returns the one node that the round's locks depend on. If they need a majority
// instead, only is "" and nodes is how many vote. The caller holds mu.
func (d *Demo) neededNodes(r *round) (only string, nodes int) {
	switch {
	case len(r.members) == 1:
		return r.members[0], d.config.Nodes
	case r.servers != nil:
		return "", len(r.members)
	case r.mode.Mode == Replica:
		return d.pair.primary().Name(), d.config.Nodes
	case d.outvotes(r.mode.Mode):
		return "", d.config.Nodes
	}
	return nodeName(0), d.config.Nodes
}
