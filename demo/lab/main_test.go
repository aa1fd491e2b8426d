package lab_test

import (
	"os"
	"testing"

	"go.uber.org/goleak"

	"dlock/demo/lab/labtest"
)

// victimMode, as an environment variable, makes the test binary a program that
// dies with an open lab.
const victimMode = "DLOCK_LAB_VICTIM"

// beVictim is set where there are redis-server children to leave behind.
var beVictim func(mode string)

func TestMain(m *testing.M) {
	if mode := os.Getenv(victimMode); mode != "" && beVictim != nil {
		beVictim(mode)
		return
	}
	labtest.HeedSignals()
	labtest.PropertyChecks()
	// A go-redis pool that could not connect notices only after a second that it was closed.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/redis/go-redis/v9/internal/pool.(*ConnPool).tryDial"))
}
