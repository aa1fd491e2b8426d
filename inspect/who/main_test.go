package who

import (
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/testdata/leaktest"
)

func TestMain(m *testing.M) {
	if labtest.Quick() {
		labtest.SideBySide(6)
	}
	leaktest.Main(m)
}
