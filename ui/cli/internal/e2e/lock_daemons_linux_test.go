package e2e

import (
	"io"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// Scripts for bash that start gatedWork.
const (
	// asADaemon keeps the pipe, as PostgreSQL does.
	asADaemon = `setsid sh -c "$0" "$1" &` + untilWorking
	// underItsParent is in another session, like the work of su -c.
	underItsParent = `(setsid sh -c "$0" "$1"; true) &`
	// untraceable has neither the pipe, the environment nor the group of the command.
	untraceable = closeDescriptors + outsideTheGroup
)

func needSetsid(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("setsid"); err != nil {
		t.Skip(err)
	}
}

func (j backgroundJob) awaitExitOfDlock() {
	j.t.Helper()
	// Its output is no event, since the daemon has that too.
	labtest.Eventually(j.t, "the exit of dlock", func() bool {
		var info unix.Siginfo
		err := unix.Waitid(unix.P_PID, j.cmd.Process.Pid, &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
		return err == nil && info.Signo != 0
	})
}

func TestADaemonOutlivesACommandThatHasExitedByItself(t *testing.T) {
	t.Parallel()
	needSetsid(t)
	const work = "sleep 600 &"
	signal := func(s syscall.Signal) func(backgroundJob) { return func(j backgroundJob) { j.signal(s) } }
	loseLock := func(j backgroundJob) { labtest.Client(j.t, j.node).Del(j.t.Context(), "lock:job") }
	for name, c := range map[string]struct {
		script, option string
		then           func(backgroundJob)
		code           int
	}{
		"a success":         {"exit 0", "--ttl=30s", nil, exit.OK},
		"a failure":         {work + " exit 42", "--ttl=30s", nil, 42},
		"--stop-background": {work, "--stop-background", nil, exit.OK},
		"--max-hold":        {work, "--max-hold=5s", nil, exit.NotThere},
		"a lost lock":       {work, "--ttl=6s", loseLock, exit.NotThere},
		"SIGTERM":           {work, "--ttl=30s", signal(syscall.SIGTERM), 143},
		"SIGUSR1":           {work, "--ttl=30s", signal(syscall.SIGUSR1), 138},
		"SIGKILL":           {work, "--ttl=30s", signal(syscall.SIGKILL), -1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := startBackgroundJob(t, asADaemon+c.script, c.option)
			if c.then != nil {
				j.awaitWaitingLine()
				c.then(j)
			}
			j.awaitExitOfDlock()
			j.openGate()
			if output, code := j.awaitEnd(); output != "done\n" || code != c.code {
				t.Errorf("exit code %d, output %q: %s", code, output, j.stderr)
			}
			if strings.Contains(j.stderr.String(), "PID "+strconv.Itoa(j.worker)+")") {
				t.Errorf("the daemon is named without a terminal: %s", j.stderr)
			}
		})
	}
}

func TestASignalStopsDaemonsWhileTheCommandRuns(t *testing.T) {
	t.Parallel()
	needSetsid(t)
	j := startBackgroundJob(t, closeDescriptors+asADaemon+"wait")
	j.signal(syscall.SIGTERM)
	if output, code := j.awaitEnd(); output != "" || code != 143 {
		t.Errorf("exit code %d, output %q: %s", code, output, j.stderr)
	}
}

func TestWorkIsKeptAndStoppedWhereverItIs(t *testing.T) {
	t.Parallel()
	needSetsid(t)
	for place, script := range map[string]string{
		"untraceable":          untraceable,
		"under its parent":     underItsParent,
		"outliving its parent": `(setsid sh -c "trap '' TERM; $0" "$1"; true) &`,
	} {
		for s, want := range map[syscall.Signal]int{syscall.SIGTERM: 143, syscall.SIGKILL: -1} {
			t.Run(place+", "+s.String(), func(t *testing.T) {
				t.Parallel()
				j := startBackgroundJob(t, script+untilWorking, "--grace=100ms")
				j.awaitWaitingLine()
				j.signal(s)
				if output, code := j.awaitEnd(); output != "" || code != want {
					t.Errorf("exit code %d, output %q: %s", code, output, j.stderr)
				}
			})
		}
	}
}

func TestWorkThatHandlesASignalStillSucceeds(t *testing.T) {
	t.Parallel()
	j := startBackgroundJob(t, `sh -c "trap 'echo handled' USR1; $0" "$1" &`+untilWorking)
	j.awaitWaitingLine()
	j.signal(syscall.SIGUSR1)
	j.awaitLine()
	j.openGate()
	if output, code := j.awaitEnd(); output != "done\n" || code != exit.OK {
		t.Errorf("exit code %d, output %q: %s", code, output, j.stderr)
	}
}

func TestRunKilledTakesForegroundWorkOutsideTheGroupAlong(t *testing.T) {
	t.Parallel()
	needSetsid(t)
	for name, start := range map[string]string{"another group": "set -m; ", "another session": "setsid "} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// A signal that has come through dlock shows that it has seen the work.
			j := startBackgroundJob(t, `trap 'echo seen' WINCH; `+start+`sh -c "$0" "$1" & wait; wait`)
			j.signal(syscall.SIGWINCH)
			j.awaitLine()
			j.signal(syscall.SIGKILL)
			if output, _ := j.awaitEnd(); output != "" {
				t.Errorf("output %q", output)
			}
		})
	}
}

// The bystanders are in dlock's session, in groups of their own, and younger than the command.
func TestRunSignalsNothingButItsCommandsDescendants(t *testing.T) {
	t.Parallel()
	needBash(t)
	const (
		bystander = `until [ -s "$1/command" ]; do sleep 0.05; done
			(sh -c ': >"$0/orphan"; while [ -e "$0/command" ]; do sleep 0.05; done; echo unharmed' "$1" &)`
		command = `echo $$ >"$0/command"; until [ -e "$0/orphan" ]; do sleep 0.05; done; kill -s "$1" $PPID; exec sleep 600`
	)
	for caller, script := range map[string]string{
		"a sibling":          `set -m; (` + bystander + `) & dlock run job -- sh -c "$0" "$1" "$2"`,
		"an inherited child": `(set -m; (` + bystander + `) & set +m; exec dlock run job -- sh -c "$0" "$1" "$2")`,
	} {
		for _, signal := range []string{"TERM", "KILL"} {
			t.Run(caller+", "+signal, func(t *testing.T) {
				t.Parallel()
				j := startJob(t, io.Discard, "bash", "-c", script+`; sleep 0.5; rm "$1/command"`, command, t.TempDir(), signal)
				if output, _ := j.awaitEnd(); output != "unharmed\n" {
					t.Errorf("output %q", output)
				}
			})
		}
	}
}

func TestADaemonIsNamedOnATerminal(t *testing.T) {
	t.Parallel()
	needSetsid(t)
	const daemon = `while [ -d "$0" ]; do sleep 0.05; done`
	y := harness.StartTerminalWithNode(t, "dlock", "run", "job", "--",
		"sh", "-c", `setsid sh -c "$0" "$1" </dev/null >/dev/null 2>&1 &`, daemon, t.TempDir())
	y.Sees("is not kept for a daemon")
	if code := y.Code(); code != exit.OK {
		t.Errorf("exit code %d", code)
	}
}
