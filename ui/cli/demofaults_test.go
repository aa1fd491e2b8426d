package cli

import (
	"context"
	"strings"
	"testing"

	"dlock/demo"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/democmd"
	"dlock/ui/cli/internal/exit"
)

// demoWithFaults runs a fake demo of 5 s with a file of faults, and returns the script that
// the demo was given and the warnings.
func demoWithFaults(t *testing.T, file string) (script, message string) {
	t.Helper()
	d := finished()
	d.done = make(chan struct{})
	close(d.done)
	e := invocation{
		args: []string{"demo", "--headless", "--duration", "5s", "--faults", file},
		demo: func(_ context.Context, conf demo.Config) (democmd.Demo, error) { script = conf.Faults; return d, nil },
	}.run(t)
	wantCode(t, e, exit.OK)
	return script, e.err
}

func TestFileOfFaultsThatNeverHappen(t *testing.T) {
	for script, want := range map[string]string{
		"": "no faults", "# 1s kill n1": "no faults", "1s kill n1\n9s kill n2": "1 of 2 faults; the last is at 9s", "1s kill n1": "",
	} {
		if _, message := demoWithFaults(t, clitest.TempFile(t, script)); !strings.Contains(message, want) || want == "" && message != "" {
			t.Errorf("%q: %s", script, message)
		}
	}
}

func TestFileFormsOfFaults(t *testing.T) {
	const script = "# one\n1s kill n1"
	for form, saved := range clitest.Encodings(script) {
		t.Run(form, func(t *testing.T) {
			if got, message := demoWithFaults(t, clitest.TempFile(t, saved)); got != script {
				t.Errorf("the script is %q; %s", got, message)
			}
		})
	}
}

func TestRandomFaultsWarnOfTooFewNodes(t *testing.T) {
	for nodes, wantWarning := range map[string]bool{"2": true, "3": false} {
		e := invocation{
			args: []string{"demo", "--headless", "--duration", "1ms", "--faults", "random", "--nodes", nodes},
			demo: func(context.Context, demo.Config) (democmd.Demo, error) { return finished(), nil },
		}.run(t)
		wantCode(t, e, exit.OK)
		if strings.Contains(e.err, "injects no faults") != wantWarning {
			t.Errorf("%s nodes: %q", nodes, e.err)
		}
	}
}
