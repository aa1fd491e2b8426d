package e2e

import (
	"errors"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/clitest/harness"
)

func TestWithoutResetCommandsLeadToAForcedTrace(t *testing.T) {
	t.Parallel()
	config := lab.Config{Nodes: 1, Kind: lab.Process, Args: []string{"--rename-command", "RESET", ""}}
	server := labtest.Start(t, config).Nodes()[0]
	const key = "lock:billing"
	if err := labtest.Client(t, server).Set(t.Context(), key, uuid.NewString(), time.Hour).Err(); err != nil {
		t.Fatal(err)
	}
	run := func(evidence harness.Awaited, args ...string) harness.Result {
		args = append(args, key, "--for", "1s", "--node", server.URL(), "--timeout", "10s")
		return harness.RunAwaiting(t, nil, args, harness.KeyPolled(key), evidence)
	}

	lacksReset := func(r who.Report) bool {
		refusal, refused := errors.AsType[*who.Refusal](r.Err)
		return refused && refusal.Cause == who.Unguarded
	}
	harness.WantOnEitherStream(t, run(lacksReset, "why"), "it rejects RESET", "dlock who --force traces", "if dlock is suspended")
	harness.WantOnEitherStream(t, run(harness.TracedIfPossible, "who", "--force"), "dlock who lock:billing --for 10m --force --node")
}
