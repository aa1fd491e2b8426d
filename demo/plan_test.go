package demo_test

import (
	"slices"
	"testing"

	"dlock/demo"
	"dlock/demo/lab"
)

func TestAScriptPlayedOnceIsHealedBetweenModes(t *testing.T) {
	t.Parallel()
	d := run(t, demo.Config{Kind: lab.Embedded, Mode: demo.Replica, Nodes: 2, Workers: 1, ScriptOnce: true, Faults: "0s kill n1; 0s cut n2; 1h kill n2"})
	s := until(t, d, "both faults", func(s demo.Status) bool { return len(s.Faults) == 2 })
	if s.Faults[0].Target != "r1" {
		t.Errorf("n1 is not the primary: %+v", s.Faults)
	}
	setMode(t, d, demo.Redlock)
	s = until(t, d, "work on both nodes", func(s demo.Status) bool { return s.Table[1].Visits > 0 })
	kills := slices.DeleteFunc(s.Events, func(e demo.Event) bool { return e.Fault != "kill" })
	if len(s.Faults) > 0 || len(kills) != 1 {
		t.Errorf("the next mode has the faults %+v, after %+v", s.Faults, kills)
	}
}
