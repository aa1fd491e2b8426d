package cli

import (
	"dlock/ui/cli/internal/clitest"
)

// Short names for the fixtures that most tests here use.
var (
	checkPrintable = clitest.CheckPrintable
	contentOf      = clitest.ReadFile
	fileHolding    = clitest.TempFile
	fixedNow       = clitest.Now
	in             = clitest.ExpiresIn
	lockOf         = clitest.Lock
	never          = clitest.Never
	picture        = clitest.Snapshot
)

const tokenA, tokenB = clitest.TokenA, clitest.TokenB
