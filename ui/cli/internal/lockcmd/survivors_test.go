package lockcmd

import (
	"fmt"
	"strings"
	"testing"
)

func TestSurvivorsKeepTheLock(t *testing.T) {
	const kept = "process 7; dlock does not release the lock on job"
	const lost = "process 7; the job is still running without the lock on job"
	type round struct {
		found   string
		isLost  bool
		waits   bool
		warning string
	}
	first := round{found: "process 7", waits: true, warning: kept}
	for name, rounds := range map[string][]round{
		"none":           {{}},
		"none, lost":     {{isLost: true}},
		"until it exits": {first, {found: "process 7", waits: true}, {waits: true}, {}},
		"lost before":    {{found: "process 7", isLost: true, warning: lost}, {found: "process 7", isLost: true}},
		"lost meanwhile": {first, {found: "process 7", isLost: true, warning: lost}},
	} {
		w := survivorWatch{resource: "job"}
		for i, r := range rounds {
			var warning string
			w.find = func() string { return r.found }
			w.isHeld = func() bool { return !r.isLost }
			w.warnf = func(format string, args ...any) { warning += fmt.Sprintf(format, args...) }
			if waits := w.mustWait(); waits != r.waits {
				t.Errorf("%s, round %d: waits is %v", name, i, waits)
			}
			isUnwanted := r.warning == "" && warning != ""
			if isUnwanted || !strings.Contains(warning, r.warning) {
				t.Errorf("%s, round %d: warned %q, want %q", name, i, warning, r.warning)
			}
		}
	}
}
