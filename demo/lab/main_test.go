package lab_test

import (
	"os"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/testdata/leaktest"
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
	leaktest.Main(m)
}
