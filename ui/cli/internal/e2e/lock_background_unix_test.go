//go:build linux || darwin

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

const (
	waitsForBackground = "--stop-background would terminate"

	// gatedWork runs until the file $0 exists, or the test has removed its folder.
	gatedWork = `echo $$; : >"$0.began"; until [ -e "$0" ] || [ ! -d "${0%/*}" ]; do sleep 0.05; done; echo done`
	// untilWorking follows a script that has started it.
	untilWorking = ` until [ -e "$1.began" ]; do sleep 0.05; done; `
	// closeDescriptors is what a daemon does, in bash.
	closeDescriptors = `for ((fd = 3; fd < 255; fd++)); do eval "exec $fd>&-"; done; `
)

// Scripts for bash that start gatedWork, which is $0, and exit.
const (
	inTheGroup      = `sh -c "$0" "$1" &`
	outsideTheGroup = `set -m; env -i PATH="$PATH" sh -c "$0" "$1" &`
)

// backgroundJob is a run whose command has started gatedWork.
type backgroundJob struct {
	startedJob
	stderr *harness.Transcript
	gate   string
	worker int
}

func needBash(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("needs bash, which is not installed")
	}
}

func startBackgroundJob(t *testing.T, script string, options ...string) backgroundJob {
	t.Helper()
	needBash(t)
	j := backgroundJob{stderr: new(harness.Transcript), gate: filepath.Join(t.TempDir(), "gate")}
	args := append([]string{"run", "job"}, options...)
	j.startedJob = startJob(t, j.stderr, "dlock", append(args, "--", "bash", "-c", script, gatedWork, j.gate)...)
	line, _ := j.stdout.ReadString('\n')
	worker, err := strconv.Atoi(strings.TrimSpace(line))
	if err != nil {
		t.Fatalf("%v: %s", err, j.stderr)
	}
	j.worker = worker
	return j
}

func (j backgroundJob) awaitWaitingLine() {
	j.t.Helper()
	labtest.Eventually(j.t, "the waiting line", func() bool { return strings.Contains(j.stderr.String(), waitsForBackground) })
}

func (j backgroundJob) isLocked() bool {
	return labtest.Client(j.t, j.node).Exists(j.t.Context(), "lock:job").Val() == 1
}

func (j backgroundJob) openGate() {
	j.t.Helper()
	if err := os.WriteFile(j.gate, nil, 0o600); err != nil {
		j.t.Fatal(err)
	}
}

func (j backgroundJob) signal(s syscall.Signal) {
	j.t.Helper()
	if err := j.cmd.Process.Signal(s); err != nil {
		j.t.Fatal(err)
	}
}

func TestRunKeepsTheLockForBackgroundWork(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{
		"in the group":         inTheGroup,
		"outside the group":    outsideTheGroup,
		"without the pipe":     closeDescriptors + inTheGroup,
		"with the mark alone":  closeDescriptors + "set -m; " + inTheGroup,
		"with own descriptors": "exec 3>&1 4>&1 5>&- 6>&- 7>&- 8>&- 9>&1 10>&1; " + inTheGroup,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := startBackgroundJob(t, script)
			j.awaitWaitingLine()
			if !j.isLocked() {
				t.Error("the lock was released beside the work")
			}
			j.openGate()
			if output, code := j.awaitEnd(); output != "done\n" || code != exit.OK || j.isLocked() {
				t.Errorf("exit code %d, output %q, locked: %v", code, output, j.isLocked())
			}
			messages := j.stderr.String()
			if strings.Count(messages, "\n") != 1 || !strings.Contains(messages, "PID "+strconv.Itoa(j.worker)) {
				t.Errorf("messages: %s", messages)
			}
		})
	}
}

func TestRunStopsTheBackgroundWorkThatItWaitsFor(t *testing.T) {
	t.Parallel()
	loseLock := func(j backgroundJob) { labtest.Client(j.t, j.node).Del(j.t.Context(), "lock:job") }
	for name, c := range map[string]struct {
		option string
		then   func(backgroundJob)
		code   int
	}{
		"SIGTERM":  {"--ttl=30s", func(j backgroundJob) { j.signal(syscall.SIGTERM) }, 143},
		"SIGINT":   {"--ttl=30s", func(j backgroundJob) { j.signal(syscall.SIGINT) }, 130},
		"loss":     {"--ttl=6s", loseLock, exit.NotThere},
		"max-hold": {"--max-hold=3s", nil, exit.NotThere},
	} {
		for place, script := range map[string]string{
			"in the group": inTheGroup,
			"outside":      outsideTheGroup,
			"stubborn":     `trap "" TERM; ` + outsideTheGroup,
		} {
			t.Run(name+", "+place, func(t *testing.T) {
				t.Parallel()
				j := startBackgroundJob(t, script, "--grace=100ms", c.option)
				if c.then != nil {
					j.awaitWaitingLine()
					c.then(j)
				}
				if output, code := j.awaitEnd(); output != "" || code != c.code || j.isLocked() {
					t.Errorf("exit code %d, output %q, locked: %v: %s", code, output, j.isLocked(), j.stderr)
				}
			})
		}
	}
}

func TestASignalThatEndsTheCommandStopsItsWorkOutsideTheGroup(t *testing.T) {
	t.Parallel()
	j := startBackgroundJob(t, outsideTheGroup+" wait")
	j.signal(syscall.SIGTERM)
	if output, code := j.awaitEnd(); output != "" || code != 143 || strings.Contains(j.stderr.String(), waitsForBackground) {
		t.Errorf("exit code %d, output %q: %s", code, output, j.stderr)
	}
}

func TestRunTerminatesTheWorkThatItDoesNotWaitFor(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		option string
		code   int
	}{
		"after a failure":   {"--max-hold=1h", 42},
		"--stop-background": {"--stop-background", exit.OK},
	} {
		for place, script := range map[string]string{"in the group": inTheGroup, "outside": outsideTheGroup} {
			t.Run(name+", "+place, func(t *testing.T) {
				t.Parallel()
				j := startBackgroundJob(t, script+untilWorking+"exit "+strconv.Itoa(c.code), c.option)
				if output, code := j.awaitEnd(); output != "" || code != c.code || j.isLocked() {
					t.Errorf("exit code %d, output %q, locked: %v", code, output, j.isLocked())
				}
				messages := j.stderr.String()
				if !strings.HasPrefix(messages, "dlock: terminated") || !strings.Contains(messages, "PID "+strconv.Itoa(j.worker)) {
					t.Errorf("messages: %s", messages)
				}
			})
		}
	}
}

func TestAForwardedSignalThatEndsTheWorkGivesItsCode(t *testing.T) {
	t.Parallel()
	for place, script := range map[string]string{"in the group": inTheGroup, "outside": outsideTheGroup} {
		t.Run(place, func(t *testing.T) {
			t.Parallel()
			j := startBackgroundJob(t, script)
			j.awaitWaitingLine()
			j.signal(syscall.SIGUSR1)
			if output, code := j.awaitEnd(); output != "" || code != 128+int(syscall.SIGUSR1) {
				t.Errorf("exit code %d, output %q: %s", code, output, j.stderr)
			}
		})
	}
}

func TestRunPassesOnItsOwnDescriptors(t *testing.T) {
	t.Parallel()
	needBash(t)
	const script = `dlock run outer -- dlock run inner -- bash -c 'for fd in 3 9 37 40; do echo $fd >&$fd; done' 3>&1 9>&1 37>&1 40>&1 >&2`
	stderr := new(harness.Transcript)
	j := startJob(t, stderr, "bash", "-c", script)
	if output, code := j.awaitEnd(); output != "3\n9\n37\n40\n" || code != exit.OK {
		t.Errorf("exit code %d, output %q: %s", code, output, stderr)
	}
}

func TestTheWaitForBackgroundWorkIsAJobOfTheShell(t *testing.T) {
	t.Parallel()
	needBash(t)
	y := harness.StartTerminalWithNode(t, "bash", "--norc", "--noprofile", "-i")
	y.Sees("$ ")
	y.Types(`dlock run job -- sh -c 'sh -c "trap \"echo contin\"ued CONT; while :; do sleep 1 & wait; done" &'` + "\n")
	y.Sees(waitsForBackground)
	y.Types("\x1a")
	y.Sees("Stopped")
	y.Types("fg\n")
	y.Sees("continued")
	y.Types("\x03")
	y.Sees("terminated the processes")
	y.Sees("$ ")
	y.Types("dlock run job -- echo fr''ee\n")
	y.Sees("free")
}
