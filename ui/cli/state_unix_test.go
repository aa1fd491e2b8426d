//go:build unix

package cli

import (
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestAgesAreKeptWithoutAWritableHome(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Do([]int{1}, "SET", "lock:a", harness.UniqueToken)
	env := append(s.Env(), "XDG_STATE_HOME=", "HOME="+os.DevNull, "DLOCK_CONFIG=none", "TMPDIR="+t.TempDir())
	run := func(line string) harness.Result {
		s.Do([]int{1}, "GET", "lock:a") // only a saved age can show that it is old
		var out, errs strings.Builder
		code := Main(t.Context(), strings.Fields(line), env, strings.NewReader(""), &out, &errs)
		return harness.Result{Code: code, Out: out.String(), Err: errs.String()}
	}

	const check = "ls --fail-on stuck --stuck-after 2s"
	labtest.Eventually(t, "the lock to be stuck", func() bool { return run(check).Code == exit.Trouble })
	harness.WantText(t, run(check), "only in a temporary folder")
	harness.WantUnsaid(t, run("ls"), "temporary folder")
	harness.WantText(t, run("release lock:a --force"), "the audit log cannot be written: /dev/null/.local/state/dlock/audit.jsonl")
}

// A systemd service has no HOME by default.
func TestAgesAreKeptWithoutAHome(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Do([]int{1}, "SET", "lock:a", harness.UniqueToken)
	temporary := t.TempDir()
	var output []byte
	labtest.Eventually(t, "the lock to be stuck", func() bool {
		s.Do([]int{1}, "GET", "lock:a") // only a saved age can show that it is old
		cmd := exec.Command("dlock", "ls", "--fail-on", "stuck", "--stuck-after", "2s")
		cmd.Env = append(s.Env(), "XDG_STATE_HOME=", "TMPDIR="+temporary, "GORACE="+os.Getenv("GORACE"))
		output, _ = cmd.CombinedOutput() // the exit code tells
		return cmd.ProcessState.ExitCode() == exit.Trouble
	})
	harness.WantPhrases(t, string(output), "only in a temporary folder")

	unused := t.TempDir()
	env := append(s.Env(), "XDG_STATE_HOME=", "TMPDIR="+unused)
	code := Main(t.Context(), []string{"ls"}, env, strings.NewReader(""), io.Discard, io.Discard)
	if files, _ := os.ReadDir(unused); code != exit.OK || len(files) > 0 {
		t.Errorf("inside another program: exit code %d, saved %v", code, files)
	}
}
