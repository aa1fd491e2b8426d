package inspect

import (
	"testing"

	"go.uber.org/goleak"

	"dlock/demo/lab/labtest"
)

func TestMain(m *testing.M) {
	labtest.SideBySide(6)
	if labtest.Quick() {
		labtest.SideBySide(8)
	}
	goleak.VerifyTestMain(m)
}

// parallelIfQuick is for a test whose result does not depend on the machine's speed.
func parallelIfQuick(t *testing.T) {
	if labtest.Quick() {
		t.Parallel()
	}
}
