package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// printedWatch returns the arguments of the command with --watch that a release has printed.
func printedWatch(t *testing.T, e harness.Result) []string {
	t.Helper()
	found := regexp.MustCompile(`(?m)^  dlock (release .*--watch.*)$`).FindStringSubmatch(e.Err)
	if found == nil {
		t.Fatalf("no command with --watch:\n%s%s", e.Err, e.Out)
	}
	return strings.Fields(strings.NewReplacer("'", "", `"`, "").Replace(found[1]))
}

func TestAnIdleTimePermitsNoReleaseByAge(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		value string
		ttl   time.Duration
	}{
		"unique":               {harness.UniqueToken, 5 * time.Hour},
		"unique without a TTL": {harness.UniqueToken, 0},
		"a name":               {"web-3:4711", 5 * time.Hour},
		"a name without a TTL": {"web-3:4711", 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := harness.NewSite(t, lab.Process, 1)
			for _, selection := range []string{"--match lock:* --yes", "lock:a", "lock:a --force", "lock:a --dry-run"} {
				s.State = t.TempDir()
				s.SetIdle("lock:a", c.value, c.ttl)
				e := s.Run(strings.Fields("release --if-held-for 1h " + selection)...)
				harness.WantPrinted(t, e, exit.Incomplete, "kept 1 lock that looks old enough.*--if-held-for 1h --watch")
				if s.Stored(1, "lock:a") == "" {
					t.Errorf("%s: %+v", selection, e)
				}
			}
		})
	}
}

func TestTheSecondRunByAgeFreesAUniqueValue(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.SetIdle("lock:a", harness.UniqueToken, 5*time.Hour)
	cleanup := strings.Fields("release --match lock:* --if-held-for 1h --yes")
	harness.WantPrinted(t, s.Run(cleanup...), exit.Incomplete, "kept 1 lock")
	// The first run may have reset the idle time, and the lock must still look old.
	harness.WantPrinted(t, s.Run(cleanup...), exit.Incomplete, "kept 1 lock")
	s.Backdate(0)
	harness.WantPrinted(t, s.Run(cleanup...), exit.OK, "lock:a: released")
	harness.WantCode(t, s.Run(cleanup...), exit.NotThere)
}

// The next holder may store the same value until the same deadline, and inherit the idle time.
func TestNoSecondRunByAgeFreesAConstantString(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	for _, selection := range []string{
		"--match lock:* --if-held-for 1h --yes",
		"--match lock:* --if-overdue --max-hold lock:*=1h --yes",
		"lock:a --if-held-for 1h",
		"lock:a --if-held-for 1h --force",
	} {
		s.State = t.TempDir()
		s.SetSeen("lock:a", "locked", 5*time.Hour)
		e := s.Run(strings.Fields("release " + selection)...)
		harness.WantPrinted(t, e, exit.Incomplete, "--if-held-for 1h --watch")
		if s.Stored(1, "lock:a") == "" {
			t.Errorf("%s has released it", selection)
		}
	}
}

// Such a job would free nothing on any night, and waiters hide how old its locks are.
func TestAWatchByAgeThatIsDeniedWATCHFails(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "SET", "lock:a", "locked", "EX", 3600)
	s.Do([]int{1}, "ACL", "SETUSER", "default", "-watch")
	for _, selection := range []string{"--match lock:* --yes", "lock:a"} {
		e := s.Run(strings.Fields("release --if-held-for 10m --watch " + selection)...)
		harness.WantPrinted(t, e, exit.Incomplete, "allow WATCH")
	}
}

func TestThePrintedWatchByAgeFreesTheLock(t *testing.T) {
	t.Parallel()
	for _, selection := range []string{
		"--match lock:* --if-held-for 1m --yes",
		"--match lock:* --if-overdue --max-hold lock:*=2s --yes",
		"lock:a --if-overdue --max-hold lock:*=2s",
	} {
		t.Run(selection, func(t *testing.T) {
			t.Parallel()
			s := harness.NewSite(t, lab.Process, 1)
			s.SetIdle("lock:a", "web-3:4711", 0)
			e := s.Run(strings.Fields("release " + selection)...)
			harness.WantCode(t, e, exit.Incomplete)
			command := strings.Replace(strings.Join(printedWatch(t, e), " "), "-for 1m", "-for 2s", 1)
			s.SetIdle("lock:a", "web-3:4711", 0)
			harness.WantPrinted(t, s.Run(strings.Fields(command)...), exit.OK, "lock:a: released")
		})
	}
}

func TestALockThatExpiresBeforeAWatchByAgeIsNamedAndIsNoFailure(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	for _, selection := range []string{"--match lock:* --yes", "--match lock:* --yes --watch", "lock:a", "lock:a --watch"} {
		s.SetIdle("lock:a", harness.UniqueToken, 10*time.Minute)
		e := s.Run(strings.Fields("release --if-held-for 1h " + selection)...)
		harness.WantCode(t, e, exit.NotThere)
		harness.WantOnEitherStream(t, e, "lock:a", "expires by itself")
		harness.WantUnsaid(t, e, "--watch")
	}
}

func TestAnOverdueLockThatExpiresFirstGetsNoAdviceToWatch(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.SetIdle("lock:a", harness.UniqueToken, 10*time.Minute)
	e := s.Run(strings.Fields("release --match lock:* --if-overdue --max-hold lock:*=1h --yes")...)
	harness.WantPrinted(t, e, exit.NotThere, "expires by itself")
	harness.WantUnsaid(t, e, "--watch")
}

func TestAPromptGivesANewHoldOfAConstantNoSavedAge(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.SetSeen("lock:a", "1", 0)
	s.Send("DEL lock:a;SETNX lock:a 1")
	e := prompted(t, s.Env(), []string{"release", "lock:a"}, func() bool { return false })
	harness.WantText(t, e, "age not proven")
}

func TestAPromptShowsTheAgeThatIsNotProven(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	for args, want := range map[string]string{"lock:a": "probably held for at least 1h59m", "--owner web-3": "1h59m"} {
		s.State = t.TempDir()
		s.SetIdle("lock:a", "web-3:"+harness.UniqueToken, time.Hour)
		e := prompted(t, s.Env(), strings.Fields("release "+args), func() bool { return false })
		harness.WantText(t, harness.Result{Err: strings.ReplaceAll(e.Err, "2h00m", "1h59m")}, want)
	}
}

func saveUsualHolds(state, url string, released int64) {
	usual := &inspect.Group{Pattern: "lock:job:*", Endings: inspect.Endings{Released: released}, Last: time.Now()}
	ages := agecache.Open(state, []string{strings.TrimPrefix(url, "redis://")}, time.Now)
	ages.Groups(0).Share(inspect.Snapshot{At: time.Now(), Groups: inspect.Groups{usual}})
}

func TestAnExporterDiscardsNoAgeOrHoldTimesOfThisMachine(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	saveUsualHolds(s.State, s.URLs[0], 500)
	exporter := withOldLocks(s, map[string]string{"lock:job:1": uuid.NewString()}, 5*time.Hour)
	cleanup := []string{"release", "--match", "lock:job:*", "--if-overdue", "--yes", "--exporter", exporter}

	laptop := laptopOf(s)
	laptop.SaveSightings(s.URLs[0], time.Hour, "lock:job:1")
	harness.WantPrinted(t, laptop.Run(cleanup...), exit.Incomplete, "exporter's hold times.*--if-held-for 1m --watch")
	saveUsualHolds(laptop.State, s.URLs[0], 50)
	harness.WantPrinted(t, laptop.Run(cleanup...), exit.OK, "lock:job:1: released")
}

func TestAnIdleTimeThatAScriptMayHaveLeftRaisesNoAlarm(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	var major, minor int
	_, _ = fmt.Sscanf(s.Database(0).InfoMap(t.Context(), "server").Item("Server", "redis_version"), "%d.%d", &major, &minor)
	reusesArguments := major < 7 || major == 7 && minor < 2
	check := func(ttl time.Duration) harness.Result {
		s.State = t.TempDir()
		s.SetIdle("lock:a", harness.UniqueToken, ttl)
		return s.Run("ls", "--fail-on", "stuck,problem", "--max-hold", "lock:*=1h")
	}
	const oddTTL = 3*time.Hour + 30*time.Second

	harness.WantCode(t, check(oddTTL), exit.Trouble)
	s.Do([]int{1}, "EVAL", "return 1", 0)
	harness.WantCode(t, check(0), exit.Trouble)
	if !reusesArguments {
		harness.WantCode(t, check(oddTTL), exit.Trouble)
		return
	}
	harness.WantPrinted(t, check(oddTTL), exit.Incomplete, "may be older than the stated limit: lock:a")
	harness.WantText(t, s.Run("get", "lock:a"), "for probably at least", "(from its idle time)")
	e := s.Run("release", "lock:a", "--if-overdue", "--max-hold", "lock:*=1h")
	harness.WantPrinted(t, e, exit.Incomplete, "--if-held-for 1h --watch")
}
