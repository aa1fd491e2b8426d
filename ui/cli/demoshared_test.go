package cli

import (
	"context"
	"strings"
	"testing"

	"dlock/demo"
	"dlock/ui/cli/internal/democmd"
	"dlock/ui/cli/internal/exit"
)

func TestDemoSharesALockerOnlyToMeasureSpeed(t *testing.T) {
	for args, want := range map[string]bool{
		"--headless --duration 1ms --scenario cost --mode single,redlock": true,
		"--headless --scenario cost --mode all":                           false,
		"--headless --scenario cost --faults random":                      false,
		"--headless":      false,
		"--scenario cost": false,
	} {
		shared := false
		e := invocation{
			args:   append([]string{"demo", "--shared-locker"}, strings.Fields(args)...),
			inTTY:  true,
			outTTY: true,
			demo: func(_ context.Context, c demo.Config) (democmd.Demo, error) {
				shared = c.SharedLocker
				return finished(), nil
			},
		}.run(t)
		if shared != want || strings.Contains(e.out, "share one locker") != want {
			t.Errorf("%s: shared is %v: %s%s", args, shared, e.out, e.err)
		}
		if !want {
			wantCode(t, e, exit.Usage)
		}
	}
}
