package demoview

import (
	"slices"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
)

// tip suggests keys to press next, and says what they do.
type tip struct{ keys, does text.Safe }

// named is a key with what it chooses in a menu, since a bare sequence of keys reads like a code.
func named(key text.Safe, name string) text.Safe { return key + " (" + text.Name(name) + ")" }

func modeKeys(mode demo.Mode) text.Safe { return "m (mode), " + named(modeKey(mode), string(mode)) }

func faultKeys(fault string) text.Safe {
	f, _ := demo.FindFault(fault)
	return "F (faults), " + named(words.Prose(f.Key), string(FaultName(fault)))
}

// nodeKeys are the keys that do a fault to a node.
func (m *demoStatus) nodeKeys(fault string, n lab.Status) text.Safe {
	place := 1 + slices.Index(breakable(&m.Status), n)
	return faultKeys(fault) + fn.OnlyIf(place <= 9, ", "+named(words.Number(place), n.Name))
}

const pauseKeys text.Safe = "F (faults), g (gc-pause), 0 (holder)"

var healAll = tip{"H", "to heal all faults"}

var twoHolders = tip{failureKeys("failover"), "to see a failover cause two holders"}

var stuckLock = tip{"b", "to get a lock stuck, inspect it and release it"}

var firstSale = tip{"n", "to see a flash sale oversell without a lock"}

var classicFailures = tip{"c", "to step through a paused holder, a split vote and other failures"}

var splitVote = tip{failureKeys("split-vote"), "to see two clients split the votes"}

// betterMode leads to the mode that prevents the present one's damage.
func (m *demoStatus) betterMode() []tip {
	switch {
	case m.modeInfo.PromisesStore:
		return nil
	case !m.modeInfo.Locks():
		return []tip{{modeKeys(demo.Redlock), "to try it with a lock"}}
	}
	return []tip{
		{modeKeys(demo.Fenced), "to reject stale writes with fencing tokens"},
		{pauseKeys, "to pause a holder"},
	}
}

// bringBack is the tip that ends the fault of the first node that is missing.
func (m *demoStatus) bringBack() tip {
	n := m.missing[0]
	remedy := map[lab.State]string{lab.Down: "restart", lab.Paused: "resume", lab.Up: "heal"}[n.State]
	return tip{m.nodeKeys(remedy, n), "to restore " + text.Name(n.Name)}
}

// routineTips are shown while nothing is wrong.
func (m *demoStatus) routineTips() []tip {
	tips := append([]tip{firstSale}, m.faultTips()...)
	if m.Mode.CanGetStuck() {
		return slices.Insert(tips, 0, stuckLock)
	}
	return tips
}

// faultTips suggest faults to inject while none is active.
func (m *demoStatus) faultTips() []tip {
	if len(m.voters) == 0 {
		return []tip{
			classicFailures,
			{modeKeys(demo.Redlock), "to try it with Redis locks"},
			{pauseKeys, "to pause a worker before its write"},
		}
	}
	n := m.voters[len(m.voters)/2]
	if i := slices.IndexFunc(m.voters, func(n lab.Status) bool { return n.Name == m.Leader }); i >= 0 {
		n = m.voters[i]
	}
	breaks := tip{m.nodeKeys("kill", n), "to kill node " + text.Name(n.Name) + "; repeat to restart it"}
	if m.Mode == demo.Replica {
		return []tip{twoHolders, {faultKeys("failover"), "to fail over now; repeat to rejoin"}}
	}
	return []tip{classicFailures, breaks, {pauseKeys, "to pause a holder" + fn.OnlyIf(m.leased(), " past its TTL")}}
}
