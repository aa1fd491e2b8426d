package labtest

import (
	"os/exec"
	"strings"
	"testing"
)

// RequirePromtool asks for the tests that run promtool; see [Program].
const RequirePromtool = "DLOCK_REQUIRE_PROMTOOL"

// Promtool runs Prometheus' own tool and fails the test if it finds anything
// wrong. The test is [Optional].
func Promtool(t testing.TB, stdin string, args ...string) {
	t.Helper()
	c := exec.CommandContext(t.Context(), Program(t, RequirePromtool, "promtool"), args...)
	c.Stdin = strings.NewReader(stdin)
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}
