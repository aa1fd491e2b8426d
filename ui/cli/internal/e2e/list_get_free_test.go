package e2e

import (
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestGetGivesTheEvidenceAboutAFreeLock(t *testing.T) {
	t.Parallel()
	overrun := inspect.Finding{
		ID:       evidence.FindingRetaken,
		Severity: inspect.Medium,
		Text:     "The lock expired at 12:30:05: its holder at that time, token 823b\x1b[2J, may still be running.",
		Advice:   "Check that the earlier holder has stopped.",
	}
	note := inspect.Finding{ID: evidence.FindingHot, Severity: inspect.Low, Text: "It changes hands quickly."}
	for name, c := range map[string]struct {
		findings []inspect.Finding
		want     []string
	}{
		"an overrun": {[]inspect.Finding{overrun, note}, []string{"12:30:05", "token 823b", overrun.Advice, "!\x1b", "!quickly"}},
		"no problem": {[]inspect.Finding{note}, []string{"no such lock: lock:a", "!quickly"}},
	} {
		t.Run(name, func(t *testing.T) {
			free := inspect.Lock{ID: inspect.ID{Key: "lock:a"}, State: inspect.Expired, Findings: c.findings}
			snapshot := clitest.Snapshot(1, []inspect.Lock{free})
			e := harness.Invocation{Args: []string{"get", "lock:a"}, Fake: &harness.FakeInspector{Snapshot: snapshot}}.Run(t)
			harness.WantCode(t, e, exit.NotThere)
			harness.WantOnEitherStream(t, e, c.want...)
			if e.Out != "" {
				t.Errorf("stdout has %q", e.Out)
			}
		})
	}
}
