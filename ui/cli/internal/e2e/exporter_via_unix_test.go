//go:build unix

package e2e

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestTheExporterIsReachedThroughTheTunnel(t *testing.T) {
	t.Parallel()
	bastion := labtest.StartBastion(t, "")
	s := harness.NewSite(t, lab.Process, 1)
	address := withOldLocks(s, map[string]string{"lock:old": uuid.NewString()}, 5*time.Hour, "--allow-remote")
	inside := strings.NewReplacer("127.0.0.1", "inside.invalid").Replace
	check := func(via string) harness.Result {
		var out harness.Transcript
		env := append(laptopOf(s).Env(), "PATH="+os.Getenv("PATH"))
		code := harness.NewProgram(env, strings.NewReader(""), &out, &out).Main(t.Context(), []string{
			"ls", "--fail-on", "stuck", "--node", inside(s.URLs[0]), "--exporter", inside(address),
			"--via", bastion.SSH + " -W " + via + " bastion", "--command-timeout", "1m",
		})
		return harness.Result{Code: code, Out: out.String()}
	}
	harness.WantPrinted(t, check("127.0.0.1:%p"), exit.Trouble, `stuck \(lock:old\)`)
	harness.WantPrinted(t, check(s.Database(0).Options().Addr), exit.Incomplete, "cannot reach the exporter")
}
