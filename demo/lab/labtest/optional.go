package labtest

import (
	"os"
	"os/exec"
	"testing"
)

// The variables that ask for the tests of other programs; see [Optional].
const (
	RequireLua    = "DLOCK_REQUIRE_LUA"
	RequireShells = "DLOCK_REQUIRE_SHELLS"
	requireSSHD   = "DLOCK_REQUIRE_SSHD"
)

// Wanted reports whether the tests of an optional program were asked for: by setting its
// variable require to 1, or by the long form. Being installed is not enough, because the result
// depends on the program's version and packaging, and the default tests must pass on any machine.
func Wanted(require string) bool { return os.Getenv(require) == "1" || longForm() }

// Optional skips the test unless it is [Wanted].
func Optional(t testing.TB, require string) {
	t.Helper()
	if !Wanted(require) {
		t.Skipf("needs an optional program; set %s=1", require)
	}
}

// Program returns the path of a program for an [Optional] test. If the program is not on
// the PATH the test is skipped, or fails where the variable require is 1.
func Program(t testing.TB, require, name string) string {
	t.Helper()
	Optional(t, require)
	path, err := exec.LookPath(name)
	if err != nil {
		skipUnless(t, require, err)
	}
	return path
}
