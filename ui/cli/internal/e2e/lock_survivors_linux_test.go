package e2e

import (
	"encoding/json"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// survivor runs as another user and without dlock's environment, as under sudo. It prints its PID.
const survivor = `setpriv --reuid 65534 env -i /bin/sh -c 'echo $$; exec sleep 600 >&- 2>&-'`

// survivingJob is a run without the capability to signal other users' processes.
type survivingJob struct {
	startedJob
	stderr   *harness.Transcript
	survivor *os.Process
}

func startSurvivingJob(t *testing.T, script string, options ...string) survivingJob {
	t.Helper()
	limit := []string{"--bounding-set", "-kill", "--inh-caps", "-kill"}
	trial := exec.Command("setpriv", slices.Concat(limit, []string{"--reuid", "65534", "true"})...)
	if os.Getuid() != 0 || trial.Run() != nil {
		t.Skip("needs root and setpriv")
	}
	j := survivingJob{stderr: new(harness.Transcript)}
	run := []string{"dlock", "run", "job", "--ttl=6s", "--grace=100ms"}
	j.startedJob = startJob(t, j.stderr, "setpriv", slices.Concat(limit, run, options, []string{"--", "sh", "-c", script})...)
	line, _ := j.stdout.ReadString('\n')
	pid, err := strconv.Atoi(strings.TrimSpace(line))
	if err != nil {
		t.Fatalf("%v: %s", err, j.stderr)
	}
	j.survivor, _ = os.FindProcess(pid) // never fails on Unix
	t.Cleanup(func() { _ = j.survivor.Kill() })
	return j
}

func (j survivingJob) awaitWarning(phrase string) {
	j.t.Helper()
	labtest.Eventually(j.t, phrase, func() bool { return strings.Contains(j.stderr.String(), phrase) })
}

func (j survivingJob) awaitRenewals(count int) {
	j.t.Helper()
	client := labtest.Client(j.t, j.node)
	last := client.PTTL(j.t.Context(), "lock:job").Val()
	labtest.Eventually(j.t, "renewals", func() bool {
		ttl := client.PTTL(j.t.Context(), "lock:job").Val()
		if ttl < 0 {
			j.t.Fatalf("the lock is gone: %s", j.stderr)
		}
		if ttl > last {
			count--
		}
		last = ttl
		return count == 0
	})
}

func TestRunKeepsTheLockOfASurvivor(t *testing.T) {
	t.Parallel()
	maxHold := []string{"--max-hold=3s"}
	stops := []string{"--stop-background"}
	for name, c := range map[string]struct {
		script  string
		options []string
		signal  syscall.Signal
		code    int
	}{
		"the command":       {script: "exec " + survivor, options: maxHold, code: exit.NotThere},
		"beside a zombie":   {script: "(sleep 600 & exec " + survivor + "); true", options: maxHold, code: exit.NotThere},
		"outside the group": {script: "setsid " + survivor + "; true", options: maxHold, code: exit.NotThere},
		"an orphan":         {script: "(setsid " + survivor + " &); sleep 600", options: maxHold, code: exit.NotThere},
		"left behind":       {script: "echo $(" + survivor + " &); exit 42", options: stops, code: 42},
		"after a signal":    {script: survivor + "; true", signal: syscall.SIGTERM, code: 143},
		"exit 0 on request": {script: "trap 'exit 0' TERM; " + survivor + " & wait", signal: syscall.SIGTERM},
		"exit 0 at a limit": {script: "trap 'exit 0' TERM; " + survivor + " & wait", options: maxHold, code: exit.NotThere},
		"in the background": {script: "sleep 600 & echo $(" + survivor + " &)", options: stops},
		"background work":   {script: "echo $(setsid " + survivor + " &)", options: maxHold, code: exit.NotThere},
		"a rejected signal": {script: "exec " + survivor, signal: syscall.SIGTERM, code: 137},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := startSurvivingJob(t, c.script, c.options...)
			if err := j.cmd.Process.Signal(c.signal); err != nil {
				t.Fatal(err)
			}
			j.awaitWarning("process " + strconv.Itoa(j.survivor.Pid) + "; dlock does not release")
			j.awaitRenewals(2)
			if err := j.survivor.Kill(); err != nil {
				t.Fatal(err)
			}

			if _, code := j.awaitEnd(); code != c.code {
				t.Errorf("exit code %d, want %d", code, c.code)
			}
			messages := j.stderr.String()
			if strings.Count(messages, "cannot stop") != 1 || strings.Contains(messages, "terminated the") {
				t.Errorf("messages: %s", messages)
			}
			if labtest.Client(t, j.node).Exists(t.Context(), "lock:job").Val() != 0 {
				t.Error("the lock was not released")
			}
		})
	}
}

func TestRunReleasesAfterItsCommandHasStartedAService(t *testing.T) {
	t.Parallel()
	const service = "echo $(" + survivor + " &)"
	quoted := "'" + strings.ReplaceAll(service, "'", `'\''`) + "'"
	asBySudo := "exec bash -c '" + closeDescriptors + `eval "$0"' ` + quoted
	for format, j := range map[string]survivingJob{
		"text": startSurvivingJob(t, asBySudo),
		"json": startSurvivingJob(t, service, "-o", "json", "--stop-background"),
	} {
		_, code := j.awaitEnd()
		messages := j.stderr.String()
		warning := "not permitted to signal process " + strconv.Itoa(j.survivor.Pid)
		if code != exit.OK || !strings.Contains(messages, warning) {
			t.Errorf("exit code %d: %s", code, messages)
		}
		if json.Valid([]byte(messages)) != (format == "json") {
			t.Errorf("-o %s printed %s", format, messages)
		}
		if labtest.Client(t, j.node).Exists(t.Context(), "lock:job").Val() != 0 {
			t.Error("the lock was not released")
		}
	}
}

func TestRunSaysThatASurvivorHasNoLock(t *testing.T) {
	t.Parallel()
	j := startSurvivingJob(t, survivor+"; true")
	labtest.Client(t, j.node).Del(t.Context(), "lock:job")
	j.awaitWarning("still running without the lock on job")
	if _, code := j.awaitEnd(); code != exit.NotThere || strings.Contains(j.stderr.String(), "does not release") {
		t.Errorf("exit code %d: %s", code, j.stderr)
	}
}

func TestRunReportsASurvivorInJSON(t *testing.T) {
	t.Parallel()
	j := startSurvivingJob(t, survivor+"; true", "-o", "json")
	labtest.Client(t, j.node).Del(t.Context(), "lock:job")
	j.awaitEnd()
	var report struct{ Error string }
	err := json.Unmarshal([]byte(j.stderr.String()), &report)
	if err != nil || !strings.Contains(report.Error, "kept running without the lock") {
		t.Errorf("%v: %s", err, j.stderr)
	}
}
