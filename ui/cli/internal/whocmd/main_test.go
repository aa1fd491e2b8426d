package whocmd_test

import (
	"os"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/ui/cli"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/procgroup"
)

func TestMain(m *testing.M) {
	if os.Getenv("TEST_ONE_INTERRUPT") != "" {
		procgroup.SameInterrupt = labtest.Patience
	}
	harness.Main(m, harness.Entry{Main: cli.Main, MainWith: cli.MainWith})
}
