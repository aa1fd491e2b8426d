package tui

import (
	"strings"
	"testing"

	"dlock/demo"
)

func TestFaultsCanBeTypedAsShown(t *testing.T) {
	targets := map[demo.Target]string{demo.OnNode: " n1", demo.OnWorker: " worker-1", demo.OnResource: " orders"}
	for _, f := range demo.Faults {
		for _, name := range []string{f.Name, demo.ShownFaultName(f.Name)} {
			if acts, err := demo.ParseScript("1s " + name + targets[f.Target]); err != nil || acts[0].Fault != f.Name {
				t.Errorf("%s: got %v, %v; want the fault %s", name, acts, err, f.Name)
			}
		}
	}
	s := loaded(t, 80, 24, Config{Lab: &fakeLab{status: demoStatus()}})
	s.press("F")
	s.mustShow("w  wipe ", "x  partition ", "p  pause ", "g  gc-pause ", "h heal node")
}

// The menu of modes may show only the first clause of a description.
func TestModesAreDescribedDifferently(t *testing.T) {
	seen := map[string]demo.Mode{}
	for _, m := range demo.Modes {
		clause, _, _ := strings.Cut(m.Does, "; ")
		if other, ok := seen[clause]; ok {
			t.Errorf("%s and %s both read %q", other, m.Mode, clause)
		}
		seen[clause] = m.Mode
	}
}
