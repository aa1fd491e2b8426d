package cli

import (
	"errors"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/internal/who"
)

func TestWithoutResetCommandsLeadToAForcedTrace(t *testing.T) {
	t.Parallel()
	config := lab.Config{Nodes: 1, Kind: lab.Process, Args: []string{"--rename-command", "RESET", ""}}
	server := labtest.Start(t, config).Nodes()[0]
	const key = "lock:billing"
	if err := labtest.Client(t, server).Set(t.Context(), key, uuid.NewString(), time.Hour).Err(); err != nil {
		t.Fatal(err)
	}
	run := func(evidence awaited, args ...string) ending {
		args = append(args, key, "--for", "1s", "--node", server.URL(), "--timeout", "10s")
		return runAwaiting(t, nil, args, keyPolled(key), evidence)
	}

	lacksReset := func(r who.Report) bool {
		refusal, refused := errors.AsType[*who.Refusal](r.Err)
		return refused && refusal.Cause == who.Unguarded
	}
	wantOnEitherStream(t, run(lacksReset, "why"), "it rejects RESET", "dlock who --force traces", "if dlock is suspended")
	wantOnEitherStream(t, run(tracedIfPossible, "who", "--force"), "dlock who lock:billing --for 10m --force --node")
}
