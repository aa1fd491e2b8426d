package record

import (
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/testdata/leaktest"
)

func TestMain(m *testing.M) {
	labtest.PropertyChecks()
	leaktest.Main(m)
}
