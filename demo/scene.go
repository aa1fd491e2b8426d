package demo

import (
	"context"
	"slices"

	"dlock/lockcore"
	"dlock/lockcore/oneline"
)

// Scene is a complete state of the demo: a scenario, a mode and the faults. Any scene can follow any state.
type Scene struct {
	Name SceneName
	Mode Mode
	// Sale says that the scenario is the flash sale, and SaleFaults that it has its default faults.
	// Otherwise it is the first of [Scenarios].
	Sale, SaleFaults bool
	// Down is how many nodes are killed, counted from the last. With [Config.Quarantine] they hang instead.
	Down int
}

// SceneName identifies a scene, whatever the number of nodes.
type SceneName string

// The scenes, in their order.
const (
	SceneContention SceneName = "contention"
	SceneStuck      SceneName = "stuck lock"
	SceneTwoDown    SceneName = "two nodes down"
	SceneNoQuorum   SceneName = "quorum lost"
	SceneNoLock     SceneName = "no lock"
	SceneLock       SceneName = "lock"
	ScenePause      SceneName = "lock + pause"
	SceneFencing    SceneName = "lock + pause + fencing"
)

// Sales are the last scenes. Each changes one thing about the sale before.
var Sales = []Scene{
	{Name: SceneNoLock, Mode: None, Sale: true},
	{Name: SceneLock, Mode: Redlock, Sale: true},
	{Name: ScenePause, Mode: Redlock, Sale: true, SaleFaults: true},
	{Name: SceneFencing, Mode: Fenced, Sale: true, SaleFaults: true},
}

// Scenes are those that so many nodes can show, in their order.
func Scenes(nodes int) []Scene {
	all := []Scene{{Name: SceneContention, Mode: Redlock}, {Name: SceneStuck, Mode: Redlock}}
	spare := nodes - lockcore.Quorum(nodes)
	if spare >= 2 {
		all = append(all, Scene{Name: SceneTwoDown, Mode: Redlock, Down: 2})
	}
	if nodes > 1 {
		all = append(all, Scene{Name: SceneNoQuorum, Mode: Redlock, Down: spare + 1})
	}
	return append(all, Sales...)
}

// faults are those that last in the scene.
func (x Scene) faults(nodes int) (all []Act) {
	if x.Name == SceneStuck {
		all = append(all, Act{Fault: "stuck", Target: Holder})
	}
	for i := nodes - x.Down; i < nodes; i++ {
		all = append(all, Act{Fault: "kill", Target: nodeName(i)})
	}
	return all
}

// causes reports whether a fault that lasts is the effect of the act. A node that hangs is as good as dead.
func (a Act) causes(f ActiveFault) bool {
	isSameFault := f.Name == a.Fault || f.Name == "pause" && a.Fault == "kill"
	return isSameFault && (a.Target == f.Target || a.Target == Holder)
}

func (x Scene) hasFault(f ActiveFault, nodes int) bool {
	return slices.ContainsFunc(x.faults(nodes), func(a Act) bool { return a.causes(f) })
}

// Runs reports whether the workers play the scene's scenario in its mode, whatever has been broken since.
func (s Status) Runs(x Scene) bool {
	if s.Mode != x.Mode {
		return false
	}
	if x.Sale {
		return s.Scenario.Rate > 0 && x.SaleFaults == (s.Scenario.Weather != "")
	}
	return s.Scenario.Name == Scenarios[0].Name
}

// InjectedFaults are the faults without the pause that a sale brings itself, and that ends by itself.
func (s Status) InjectedFaults() []ActiveFault {
	return slices.DeleteFunc(slices.Clone(s.Faults), func(f ActiveFault) bool {
		return s.Scenario.Weather != "" && f.Name == "stop" && !f.Pending
	})
}

// Shows reports whether the demo is in the scene's state, with its faults and no others.
func (s Status) Shows(x Scene) bool {
	faults := s.InjectedFaults()
	hasOther := slices.ContainsFunc(faults, func(f ActiveFault) bool { return !x.hasFault(f, len(s.Nodes)) })
	return s.Runs(x) && !hasOther && len(faults) == len(x.faults(len(s.Nodes)))
}

// SetScene brings the demo into a scene. A sale always starts again. Otherwise only what differs changes,
// so that the user sees the same holders go on. The workers that wait choose another job.
func (d *Demo) SetScene(ctx context.Context, x Scene) error {
	d.switching.Lock()
	defer d.switching.Unlock()
	nodes := d.config.Nodes
	isOther := func(f ActiveFault) bool { return !x.hasFault(f, nodes) }
	var err error
	if x.Sale || !d.Status().Runs(x) {
		err = d.playAfterHealing(ctx, x, isOther)
	} else {
		d.waits.endAll()
		err = d.healThose(ctx, isOther)
	}
	if err != nil {
		return err
	}
	d.forgetEndedStuck()

	active := d.Status().Faults
	for _, act := range x.faults(nodes) {
		if slices.ContainsFunc(active, act.causes) {
			continue
		}
		// A restarted node would be quarantined in the next scenes, for as long as the stuck lock's TTL.
		if act.Fault == "kill" && d.config.Quarantine {
			act.Fault = "pause"
		}
		f, _ := FindFault(act.Fault)
		if f.Takes { // a stuck lock's TTL cannot be shorter than the usual one
			act.By = max(f.By, d.present().ttl)
		}
		if err := d.Inject(ctx, act.Fault, act.Target, act.By); err != nil {
			return err
		}
	}
	return nil
}

// playAfterHealing starts the scene's scenario and mode. The caller holds switching.
func (d *Demo) playAfterHealing(ctx context.Context, x Scene, heals func(ActiveFault) bool) error {
	u := d.config.setupOf(Scenarios[0])
	if x.Sale {
		sale, err := FindScenario("flash-sale")
		if err != nil {
			return err
		}
		u = d.config.setupOf(sale)
		u.Weather = ""
		if x.SaleFaults {
			u.Weather = sale.Weather
		}
	}

	// The workers stop first, since their retries slow down each node's return. The nodes then return before
	// the new round, which can remove old locks only from those that are up.
	d.endRound(context.WithoutCancel(ctx))
	healErr := d.healThose(ctx, heals)
	return oneline.Join(healErr, d.play(ctx, u, x.Mode))
}
