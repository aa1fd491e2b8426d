package e2e

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestAnEmptyPipedTableTellsOnlyAPersonWhatWasRead(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	piped := harness.Terminals{In: true, Err: true}
	harness.WantSilentStderr(t, s.RunOn(piped, "ls")) // --all would find nothing either

	s.Send("SET order:payment:20261103 sJtYbs5u5qetFlfCBrWgaM EX 3600")
	for _, format := range []string{"table", "wide"} {
		e := s.RunOn(piped, "ls", "-o", format)
		harness.WantCode(t, e, exit.OK)
		harness.WantSentence(t, e, "lock:*", "dlock ls --all")
	}
	harness.WantSilentStderr(t, s.Run("ls"))
	for _, options := range []string{"-o keys", "-o json", "--fail-on stuck"} {
		harness.WantSilentStderr(t, s.RunOn(piped, strings.Fields("ls "+options)...))
	}

	s.Send("SET lock:a " + harness.UniqueToken + " EX 3600")
	harness.WantSilentStderr(t, s.RunOn(piped, "ls"))
}
