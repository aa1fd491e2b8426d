package livecmd_test

import (
	"testing"

	"dlock/ui/cli"
	"dlock/ui/cli/internal/clitest/harness"
)

func TestMain(m *testing.M) { harness.Main(m, harness.Entry{Main: cli.Main, MainWith: cli.MainWith}) }
