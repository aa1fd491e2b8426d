package e2e

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestARunWithTimeoutNamesWaitIfTheLockIsHeld(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET lock:nightly web-1 EX 3000")
	for options, lines := range map[string]int{
		"--timeout 20s":            1,
		"--timeout 20s -E 0":       1,
		"--timeout 20s -n":         0,
		"--timeout 20s --wait 1ms": 0,
		"--timeout 20s -o json":    0,
		"":                         0,
	} {
		e := s.Run(strings.Fields("run nightly " + options + " -- go version")...)
		if strings.Count(e.Err, "add --wait 20s") != lines || e.Out != "" {
			t.Errorf("%s: %s%s", options, e.Out, e.Err)
		}
	}
}

func TestTheEndOfAPasswordFile(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("CONFIG SET requirepass example-password")
	run := func(content string, args ...string) harness.Result {
		return runWithEnv(s, []string{"DLOCK_PASSWORD_FILE=" + harness.WriteConfig(t, content)}, args...)
	}
	harness.WantCode(t, run("example-password\r\n\n", "ls"), exit.OK)
	harness.WantUnsaid(t, run("another-password\n", "ls"), "space")
	for _, command := range []string{"ls", "why", "doctor", "acquire a", "release lock:a --force"} {
		e := run("example-password \n", strings.Fields(command)...)
		harness.WantPhrases(t, e.Out+e.Err, "DLOCK_PASSWORD_FILE ends with a space")
	}
}

func TestASpaceThatBelongsToThePasswordIsNotBlamed(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "ACL", "SETUSER", "oncall", "on", ">example-password ", "~*", "+@all", "-scan", "-keys")
	env := []string{"DLOCK_PASSWORD_FILE=" + harness.WriteConfig(t, "example-password \n")}
	e := runWithEnv(s, env, "ls", "--user", "oncall")
	harness.WantPhrases(t, e.Out+e.Err, "NOPERM")
	harness.WantUnsaid(t, e, "ends with a space")
}
