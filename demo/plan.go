package demo

import (
	"iter"
	"math/rand/v2"
	"slices"
	"time"

	"dlock/demo/lab"
)

type faults struct {
	script Script
	// random and rough generate the faults instead.
	random, rough bool
}

func parseFaults(c Config) (faults, error) {
	switch c.Faults {
	case "", FaultsNone:
		return faults{}, nil
	case FaultsRandom:
		return faults{random: true}, nil
	case FaultsRough:
		return faults{random: true, rough: true}, nil
	}
	script, err := ParseScript(c.Faults)
	return faults{script: script}, err
}

// run injects faults until the demo ends: the same faults at the same offsets in every round,
// or with [Config.ScriptOnce] the part of the script that falls into the round.
func (f faults) run(d *Demo) {
	played := 0
	d.eachRound(func(r *round) {
		acts := slices.Values(f.script)
		start := r.started
		if f.random {
			acts = randomActs(d.config, r.setup, f.rough)
		} else if d.config.ScriptOnce {
			acts = slices.Values(f.script[played:])
			start = d.started
		}

		for act := range acts {
			if !sleep(r.ctx, time.Until(start.Add(act.At))) {
				return
			}
			played++
			d.performIn(r, act)
		}
		<-r.ctx.Done()
	})
}

// performIn performs an act on the servers of a round's mode, and records it for undoPlanned.
func (d *Demo) performIn(r *round, act Act) {
	info, _ := FindFault(act.Fault)
	if info.Target == OnNothing && r.mode.Mode != Replica {
		d.note(act.String() + " skipped: it requires replica mode")
		return
	}

	if r.mode.Mode == Replica && act.Target == nodeName(0) {
		act.Target = d.thePair().lab.Nodes()[0].Name()
	}
	// A service may have more members than the demo has Redis nodes.
	for i := range max(d.config.Nodes, len(r.members)) {
		if r.servers == nil || act.Target != nodeName(i) {
			continue
		}
		if i >= len(r.members) {
			d.note(act.String() + " skipped: the demo did not start that " + r.mode.Service + " node")
			return
		}
		act.Target = r.members[i]
	}

	done := Act{Fault: act.Fault, Target: act.Target}
	if d.perform(act) && !slices.Contains(r.planned, done) {
		r.planned = append(r.planned, done)
	}
}

// perform injects or heals a fault. If that fails, it logs an event and continues.
func (d *Demo) perform(act Act) bool {
	f, _ := FindFault(act.Fault)
	if err := d.checkTarget(f, act.Target); err != nil {
		d.note(act.String() + " skipped: " + err.Error())
		return false
	}
	return d.Inject(d.life, act.Fault, act.Target, act.By) == nil
}

// undoPlanned heals the scripted and random faults of a finished round. Manually injected faults stay.
func (d *Demo) undoPlanned(r *round) {
	// A fault that cannot be healed is logged, and stays active.
	_ = d.healThose(d.life, func(a ActiveFault) bool {
		return slices.Contains(r.planned, Act{Fault: a.Name, Target: a.Target})
	})
}

// randomActs is an infinite fault script. It depends on the seed and not on the results
// of its faults, so that it is the same for every mode.
func randomActs(c Config, u setup, rough bool) iter.Seq[Act] {
	return func(yield func(Act) bool) {
		r := randFrom(c.Seed)
		var active []ActiveFault
		for at := time.Duration(0); ; {
			at += time.Duration(200+r.IntN(600)) * time.Millisecond
			act := nextRandom(r, c, u, active, rough)
			act.At = at
			f, ok := FindFault(act.Fault)
			if !ok || !yield(act) {
				return
			}
			active = lasting(active, f, act.Target, act.By)
		}
	}
}

// randFrom is another stream of random numbers than those of the workers.
func randFrom(seed uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, 1<<32)) }

// nextRandom chooses the next step from the active faults. It heals as often as it
// injects, and never has faults on more than a minority of the nodes.
func nextRandom(r *rand.Rand, c Config, u setup, active []ActiveFault, rough bool) Act {
	broken := map[string]bool{}
	for _, a := range active {
		broken[a.Target] = true
	}
	minority := (c.Nodes - 1) / 2
	if len(active) > 0 && (len(broken) >= max(1, minority) || r.IntN(2) == 0) {
		a := active[r.IntN(len(active))]
		f, _ := FindFault(a.Name)
		return Act{Fault: f.HealedBy, Target: a.Target}
	}

	var choices []FaultInfo
	for _, f := range Faults {
		ok := f.Random || rough && f.Rough
		switch {
		case f.Target == OnNode && minority == 0,
			f.Name == "failover" && broken[""], // no replica is left to promote
			f.Name == "clock" && c.Kind != lab.Embedded:
			ok = false
		}
		if ok {
			choices = append(choices, f)
		}
	}
	if len(choices) == 0 {
		return Act{}
	}

	f := choices[r.IntN(len(choices))]
	a := Act{Fault: f.Name}
	switch f.Target {
	case OnNode:
		// The first healthy node in a random order.
		for _, i := range r.Perm(c.Nodes) {
			if !broken[nodeName(i)] {
				a.Target = nodeName(i)
				break
			}
		}
	case OnWorker:
		a.Target = Holder
	case OnResource:
		a.Target = u.names()[r.IntN(u.resources)]
	}
	return a
}
