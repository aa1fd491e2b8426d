package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestACheckIsIncompleteIfNothingBoundsAnAge(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	check := strings.Fields("ls --fail-on overdue --only overdue --max-hold=lock:job=1h --max-hold=report=1h")
	s.Send("SET lock:job web-3:4711 EX 600;SET report web-3:4711")
	first := s.Run(check...)
	harness.WantCode(t, first, exit.Incomplete)
	harness.WantSentence(t, first, "stated limit: report;", "XDG_STATE_HOME") // lock:job expires within its limit

	second := s.Run(check...)
	harness.WantCode(t, second, exit.OK)
	harness.WantSilentStderr(t, second)

	s.State = t.TempDir()
	s.Send("DEL lock:job report")
	harness.WantCode(t, s.Run(check...), exit.OK)
	s.Send("SET report web-3:4711")
	harness.WantCode(t, s.Run(check...), exit.OK) // a run without a lock counts too
}

// backdateLeaders moves the saved checks of missing leaders into the past.
func backdateLeaders(t *testing.T, s *harness.Site, by time.Duration) {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(s.State, "dlock", "missing.*"))
	if len(files) != 1 {
		t.Fatalf("the files of missing leaders are %v", files)
	}
	var checks []map[string]any
	content, _ := os.ReadFile(files[0])
	if err := json.Unmarshal(content, &checks); err != nil {
		t.Fatal(err)
	}
	for _, one := range checks {
		one["at"] = time.Now().Add(-by)
		one["leaders"].(map[string]any)["MissingSince"] = one["at"]
	}
	content, _ = json.Marshal(checks)
	if err := os.WriteFile(files[0], content, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestAMissingLeaderCountsOverSeveralRuns(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	check := strings.Fields("ls --fail-on problem --leader lock:scheduler")
	harness.WantCode(t, s.Run(check...), exit.OK)
	backdateLeaders(t, s, 6*time.Minute)
	s.Run("ls", "--leader", "lock:other") // another check keeps it
	for range 2 {
		harness.WantPrinted(t, s.Run(check...), exit.Trouble, `1 missing leader \(lock:scheduler\)`)
	}

	s.Send("SET lock:scheduler " + harness.UniqueToken + " EX 600")
	harness.WantCode(t, s.Run(check...), exit.OK)
	s.Send("DEL lock:scheduler")
	harness.WantCode(t, s.Run(check...), exit.OK) // its return has ended that time

	backdateLeaders(t, s, 24*time.Hour)
	harness.WantCode(t, s.Run(check...), exit.OK) // yesterday's run has met another failover
}

func TestAListOfProblemsHasEachLockOfALeak(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("ACL SETUSER default -info") // an age does not count if the server is known to be younger
	for n := range 8 {
		s.SetIdle(fmt.Sprint("lock:mail:", n), labtest.Token(n), 24*time.Hour)
	}
	for _, word := range []string{"problem", "leak"} {
		e := s.Run("ls", "--only", word, "--fail-on", word, "-o", "keys", "--max-hold=lock:mail:*=1m")
		harness.WantPrinted(t, e, exit.Trouble, `^(lock:mail:\d\n){8}dlock: found 8 locks`)
	}
}

func TestWhatCanNeverMatchIsAUsageError(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	for command, message := range map[string]string{
		"ls --fail-on problem,deadlock":            "one read cannot show deadlock",
		"ls --only lost":                           "one read cannot show lost",
		"ls lock:[a":                               "has a [ without a ]",
		"ls --mute lock:[]":                        "--mute: the glob",
		"ls --max-hold lock:[a*=1h":                "has a [ without a ]",
		"watch --for 1s lock:[a":                   "has a [ without a ]",
		"doctor --match lock:[a":                   "--match: the glob",
		"why --for 1s lock:[a*":                    "has a [ without a ]",
		"who --for 1s lock:[a":                     "has a [ without a ]",
		"release --match lock:[a --if-held-for 1h": "has a [ without a ]",
	} {
		e := s.Run(strings.Fields(command)...)
		harness.WantCode(t, e, exit.Usage)
		harness.WantSentence(t, e, message)
	}

	s.Send("SET lock:[a " + harness.UniqueToken + " EX 600")
	harness.WantPrinted(t, s.Run("ls", `lock:\[a`, "-o", "keys"), exit.OK, `lock:\[a`)
	harness.WantPhrases(t, s.Run("who", "--for", "1s", "--no-monitor", "lock:[a").Err, "is the name of a key")
}

// backdateValues moves the first sightings of the checks' values two hours into the past.
func backdateValues(t *testing.T, s *harness.Site) {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(s.State, "dlock", "values.*"))
	for _, file := range files {
		var firstSeen map[string]int64
		content, _ := os.ReadFile(file)
		if err := json.Unmarshal(content, &firstSeen); err != nil {
			t.Fatal(err)
		}
		for hold := range firstSeen {
			firstSeen[hold] -= (2 * time.Hour).Milliseconds()
		}
		content, _ = json.Marshal(firstSeen)
		if err := os.WriteFile(file, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestACheckIsIncompleteOnceARenewedValueOutlastsItsLimit(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	run := func(options string) harness.Result { return s.Run(strings.Fields("ls " + options)...) }
	const check = "--fail-on problem --max-hold=lock:job=1h"
	for _, value := range []string{uuidFrom("hung"), "1"} {
		s.State = t.TempDir()
		s.Send("SET lock:job " + value + " EX 300")
		harness.WantCode(t, run(check), exit.OK)
		harness.WantCode(t, run(check), exit.OK)
		backdateValues(t, s)
		s.Send("EXPIRE lock:job 600")
		run("lock:other --fail-on problem --max-hold=lock:other=1h") // another check keeps it

		hung := run(check)
		harness.WantCode(t, hung, exit.Incomplete)
		harness.WantSentence(t, hung, "same value", "lock:job", "dlock why")
		harness.WantCode(t, run(check+" -o keys"), exit.Incomplete)
		harness.WantCode(t, run(check+" --mute lock:job"), exit.OK)
		harness.WantCode(t, run("--fail-on problem --max-hold=lock:job=3h"), exit.OK)
		harness.WantCode(t, run("--fail-on split --max-hold=lock:job=1h"), exit.OK)
		harness.WantCode(t, run(check), exit.Incomplete)

		for _, between := range []string{"DEL lock:job", "SET lock:job next EX 600"} {
			backdateValues(t, s)
			s.Send(between)
			harness.WantCode(t, run(check), exit.OK)
			s.Send("SET lock:job " + value + " EX 600")
			harness.WantCode(t, run(check), exit.OK)
		}
	}
}
