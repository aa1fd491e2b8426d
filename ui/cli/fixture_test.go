package cli

import (
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
)

// Short names for the fixtures that most tests here use.
var (
	checkPrintable = clitest.CheckPrintable
	contentOf      = clitest.ReadFile
	fileHolding    = clitest.TempFile
	fixedNow       = clitest.Now
	in             = clitest.ExpiresIn
	later          = clitest.Later
	lockOf         = clitest.Lock
	never          = clitest.Never
	picture        = clitest.Snapshot
	tokenSHA256    = clitest.TokenSHA256
	watched        = harness.Emitting
	withEvents     = clitest.WithEvents
)

const tokenA, tokenB = clitest.TokenA, clitest.TokenB

type firstLine = clitest.FirstLine
