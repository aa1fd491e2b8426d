package demo

import "testing"

func TestEachFaultAndStepHasItsAction(t *testing.T) {
	for _, f := range Faults {
		if faultActions()[f.Name] == nil {
			t.Errorf("the fault %s has no action", f.Name)
		}
	}
	for _, s := range Steps {
		if stepActions()[s.Name] == nil {
			t.Errorf("the step %s has no action", s.Name)
		}
	}
	if len(faultActions()) != len(Faults) || len(stepActions()) != len(Steps) {
		t.Error("an action has no fault or step")
	}
}
