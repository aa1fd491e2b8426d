//go:build unix

package e2e

import (
	"strings"
	"syscall"
	"testing"

	"dlock/ui/cli/internal/clitest/harness"
)

// The script exits at the signal. Its worker reports each SIGTERM, and runs until it is killed.
func TestAWorkerUnderAScriptGetsOneSIGTERM(t *testing.T) {
	t.Parallel()
	const worker = `trap "" USR1; trap "echo TERM" TERM; echo ready; while :; do sleep 1 & wait; done`
	for _, s := range []syscall.Signal{syscall.SIGTERM, syscall.SIGUSR1} {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			stderr := new(harness.Transcript)
			j := startJob(t, stderr, "dlock", "run", "job", "--grace=3s", "--", "sh", "-c", `sh -c "$0"; true`, worker)
			j.awaitLine()
			if err := j.cmd.Process.Signal(s); err != nil {
				t.Fatal(err)
			}
			output, code := j.awaitEnd()
			if output != "TERM\n" || code != 128+int(s) {
				t.Errorf("exit code %d, output %q", code, output)
			}
			if !strings.Contains(stderr.String(), "terminated the processes") {
				t.Errorf("the kill is not reported: %q", stderr)
			}
		})
	}
}

// timeout(1) sends its signal to dlock, and then to dlock's process group.
func TestAJobUnderTimeoutGetsOneSIGTERM(t *testing.T) {
	t.Parallel()
	const job = `trap "echo TERM" TERM; trap "exit 3" WINCH; echo ready; while :; do sleep 1 >/dev/null & wait; done`
	j := startJob(t, new(harness.Transcript), "env", "TEST_ONE_INTERRUPT=1", "dlock", "run", "job", "--grace=1s", "--", "sh", "-c", job)
	send := func(pid int, s syscall.Signal) {
		t.Helper()
		if err := syscall.Kill(pid, s); err != nil {
			t.Fatal(err)
		}
	}
	pid := j.cmd.Process.Pid
	j.awaitLine()
	send(pid, syscall.SIGTERM)
	j.awaitLine()
	send(-pid, syscall.SIGTERM)
	send(pid, syscall.SIGWINCH) // pending signals are handled in the order of their numbers, so this one comes last
	output, code := j.awaitEnd()
	if output != "" || code != 3 {
		t.Errorf("exit code %d, and after the first signal the output %q", code, output)
	}
}
