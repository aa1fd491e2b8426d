package e2e

import (
	"testing"

	"dlock/demo/lab"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestTheAdviceOnAForeignTokenFitsTheCommand(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Send("SET lock:job " + harness.UniqueToken)
	for command, says := range map[string][]string{
		"extend": {"pass the token that it printed", "!release"},
		"unlock": {"use dlock release KEY"},
	} {
		for _, token := range []string{harness.UniqueToken, dialect.Mask(harness.UniqueToken)} {
			e := s.Run(command, "job", "--token", token)
			harness.WantCode(t, e, exit.Usage)
			harness.WantOnEitherStream(t, e, says...)
			harness.WantUnsaid(t, e, harness.UniqueToken)
		}
	}
}
