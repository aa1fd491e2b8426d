package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
)

const idleToken = "3f2b8c1e-7a4d-4e9b-b6c5-91d0e8a27f43"

// shownToPerson returns the output and the messages of a command on a terminal.
func shownToPerson(t *testing.T, s *harness.Site, args ...string) string {
	t.Helper()
	var out, errs strings.Builder
	p := harness.NewProgram(append(s.Env(), "TERM=xterm", "NO_COLOR=1"), strings.NewReader(""), &out, &errs)
	p.Terminal = func(stream any) (int, bool) { return 300, stream == any(&out) }
	p.Main(t.Context(), args)
	return out.String() + errs.String()
}

func writeIdle(s *harness.Site, key, value string, idle time.Duration) {
	s.Do([]int{1}, "EVAL", `redis.call('set', KEYS[1], ARGV[1])
		return redis.call('restore', KEYS[1], 36000000, redis.call('dump', KEYS[1]), 'replace', 'idletime', ARGV[2])`,
		1, key, value, int(idle.Seconds()))
}

func TestAShortenedGroupKeepsItsOldestLock(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	for n := 10; n < 24; n++ {
		writeIdle(s, fmt.Sprint("billing:lock:", n), idleToken, time.Second)
	}
	writeIdle(s, "billing:lock:42", idleToken, 5*time.Minute)
	shown := shownToPerson(t, s, "ls")
	if strings.Count(shown, " billing:lock:") != 10 || !strings.Contains(shown, "billing:lock:42") {
		t.Error(shown)
	}
}

func TestAListWithRowsNamesOtherDatabasesToAPerson(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Database(0).Set(t.Context(), "lock:a", idleToken, time.Hour)
	s.Database(1).Set(t.Context(), "lock:b", idleToken, time.Hour)
	shown := shownToPerson(t, s, "ls")
	piped := s.Run("ls").Err
	if !strings.Contains(shown, "database 1") || strings.Contains(piped, "database 1") {
		t.Errorf("on a terminal: %s\nin a pipe: %s", shown, piped)
	}
}

func TestASampledKeyWithoutARowKeepsItsAge(t *testing.T) {
	t.Parallel()
	for key, value := range map[string]string{"billing:42": idleToken, "rollup": "worker-7"} {
		s := harness.NewSite(t, lab.Process, 1)
		writeIdle(s, key, value, 3*time.Hour+time.Minute)
		lists := shownToPerson(t, s, "ls") + shownToPerson(t, s, "ls")
		named := s.Run("ls", key+"*").Out
		if strings.Contains(lists, key) || !strings.Contains(named, "3h0") {
			t.Errorf("%s\n%s", lists, named)
		}
	}
}

func TestWhySamplesOtherNamesInAPipe(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "HSET", "settlement:4711", idleToken+":112", 1, "mode", "read")
	e := harness.RunAwaiting(t, s.Env(), []string{"why", "--for", "1s"}, harness.KeyPolled("settlement:4711"))
	harness.WantPhrases(t, e.Out, "settlement:4711")
}

func TestOnlyFiltersLocksUnderOtherNames(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Database(0).Set(t.Context(), "billing:lock:1", idleToken, time.Hour)
	s.Database(0).Set(t.Context(), "billing:lock:2", idleToken, 0)
	shown := shownToPerson(t, s, "ls", "--only", "no-expiry")
	piped := s.Run("ls", "--only", "no-expiry").Out
	for _, list := range []string{shown, piped} {
		if !strings.Contains(list, "billing:lock:2") || strings.Contains(list, "billing:lock:1") {
			t.Error(list)
		}
	}
}

func TestAListDoesNotMakeTheCheckOfAJobPass(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "ACL", "SETUSER", "default", "-info") // the uptime would disprove the saved ages
	for key, value := range map[string]string{"job:mail": "worker-7", "job:nightly": "true", "job:import": "1700000000"} {
		s.Do([]int{1}, "EVAL", `redis.call('set', KEYS[1], ARGV[1])
			return redis.call('restore', KEYS[1], 0, redis.call('dump', KEYS[1]), 'replace', 'idletime', 7200)`, 1, key, value)
	}
	shown := shownToPerson(t, s, "ls", "--only", "problem")
	check := s.Run("ls", "job:*", "--fail-on", "stuck")
	if !strings.Contains(shown, "and some other names") || !strings.Contains(check.Err, "3 locks stuck") {
		t.Error(shown, check.Out, check.Err)
	}
}

func TestAScriptGetsThePossibleLockOfACronJobOnlyInOtherLocks(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	writeIdle(s, "nightly", idleToken, time.Minute)
	harness.WantOnEitherStream(t, s.GetOnTerminal("nightly"), "PERHAPS", "sha256:", "!"+idleToken)
	harness.WantOnEitherStream(t, s.Run("get", "nightly"), "PERHAPS", "!"+idleToken)
	harness.WantPhrases(t, s.Run("ls", "--all").Out, "nightly")
	harness.WantUnsaid(t, s.Run("ls", "--all", "-o", "keys"), "nightly")
	keys := keysInDocument(t, s.Run("ls", "--all", "-o", "json").Out)
	if keys.String() != " | nightly" {
		t.Errorf("the JSON has %s", keys)
	}
}
