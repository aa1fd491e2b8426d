package labtest

import (
	"runtime"
	"strings"
	"testing"

	"dlock/demo/lab"
)

// Need skips the test unless [lab.Postgres], [lab.Etcd] or [lab.ZooKeeper] is [Wanted] and can be run here.
func Need(t testing.TB, kind lab.Kind) {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skipf("a lab of %s needs Linux or macOS", kind)
	}
	SkipFor(t, kind, lab.Installed(kind))
}

// SkipFor skips the test unless that kind is [Wanted], or if a server or client of it is missing. Where
// DLOCK_REQUIRE_POSTGRES, DLOCK_REQUIRE_ETCD or the like is 1, a missing one fails the test instead.
func SkipFor(t testing.TB, kind lab.Kind, missing error) {
	t.Helper()
	require := "DLOCK_REQUIRE_" + strings.ToUpper(string(kind))
	Optional(t, require)
	if missing != nil {
		skipUnless(t, require, missing)
	}
}
