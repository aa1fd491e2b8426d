package tui

import (
	"testing"

	"dlock/demo/lab/labtest"
)

// parallelIfQuick is for a test whose result does not depend on the machine's speed.
func parallelIfQuick(t *testing.T) {
	if labtest.Quick() {
		t.Parallel()
	}
}
