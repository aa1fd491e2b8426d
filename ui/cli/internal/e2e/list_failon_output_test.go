package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestAListOfKeysHasTheExitCodeOfTheTable(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	hideUptime(s)
	s.SetIdle("billing:lock", harness.UniqueToken, 0)
	s.Send("SET lock:report " + harness.UniqueToken + " EX 600")
	file := filepath.Join(t.TempDir(), "locks.json")
	if err := os.WriteFile(file, []byte(s.Run("ls", "-o", "json").Out), 0o600); err != nil {
		t.Fatal(err)
	}
	for options, keys := range map[string]string{
		"-o keys":                "lock:report\n",
		"-0":                     "lock:report\x00",
		"-o keys --only problem": "",
		"-o keys --from FILE":    "lock:report\n",
	} {
		args := strings.Fields("ls --fail-on problem " + options)
		if args[len(args)-1] == "FILE" {
			args[len(args)-1] = file
		}
		e := s.Run(args...)
		if e.Code != exit.Trouble || e.Out != keys || !strings.Contains(e.Err, "billing:lock") {
			t.Errorf("%s: exit code %d, stdout %q, stderr %q", options, e.Code, e.Out, e.Err)
		}
	}
	harness.WantCode(t, s.Run("ls", "lock:*", "--fail-on", "problem", "-o", "keys"), exit.OK)
}

func TestTheTableOfACheckHasEachProblemAndFewOtherRows(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	hideUptime(s)
	plantOld(t, s.Database(0), "lock:order:%d", 40, time.Hour)
	plantOld(t, s.Database(0), "ebook:lease:%d", 25, loanTTL)

	// A note on stderr would make cron mail each run, and each glob matches, even if none of its locks has a row.
	passed := s.Run("ls", "lock:order:100*", "lock:order:103*", "--fail-on", "problem")
	harness.WantCode(t, passed, exit.OK)
	harness.WantSilentStderr(t, passed)

	plantOld(t, s.Database(0), "lock:order:9%d", 12, 0)
	for _, c := range []struct {
		options string
		counts  map[string]int
	}{
		{"--fail-on problem", map[string]int{
			"NO-EXPIRY": 12, "LONG-HELD": 10, "PERHAPS": 10,
			"15 more in ebook:lease:* not listed": 1, "30 more in lock:order:* not listed": 1,
		}},
		{"--fail-on stuck", map[string]int{"NO-EXPIRY": 12, "LONG-HELD": 40, "PERHAPS": 10, "not listed": 1}},
		{"--fail-on problem -o jsonl", map[string]int{"\n": 77}},
	} {
		e := s.Run(strings.Fields("ls " + c.options)...)
		harness.WantCode(t, e, exit.Trouble)
		for part, want := range c.counts {
			got := strings.Count(e.Out, part)
			if got != want {
				t.Errorf("%s prints %q %d times, want %d:\n%s", c.options, part, got, want, e.Out)
			}
		}
	}
}
