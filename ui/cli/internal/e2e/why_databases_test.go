package e2e

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// deadInDatabase1 has only data in database 0.
func deadInDatabase1(t *testing.T) *harness.Site {
	t.Helper()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET page:1 cached")
	plantDead(t, s.Database(1), format{{"set", "lock:order:42", harness.UniqueToken}})
	return s
}

// whyWithoutLimit runs for the usual time, and until each database has been scanned.
func whyWithoutLimit(s *harness.Site, args ...string) harness.Result {
	s.T.Helper()
	knowsOthers := func(r who.Report) bool { return len(r.Polling.Last.Target.Databases) > 0 }
	return harness.RunAwaiting(s.T, s.Env(), append([]string{"why"}, args...), harness.ScanFinished, knowsOthers)
}

func TestWhyGoesOnToTheDatabaseOfTheLock(t *testing.T) {
	t.Parallel()
	e := whyWithoutLimit(deadInDatabase1(t))
	harness.WantPrinted(t, e, exit.Trouble, `(?s)^Database 0: .*Database 1: lock:order:42 .*  dlock \w+ lock:order:42 [^\n]*--db 1\n`)
	harness.WantUnsaid(t, e, "--db 0")
}

func TestTheJSONForANameInAnotherDatabaseIsOneDocument(t *testing.T) {
	t.Parallel()
	e := whyWithoutLimit(deadInDatabase1(t), "order:42", "-o", "json")
	harness.WantCode(t, e, exit.Trouble)
	harness.WantJSON(t, "why", e.Out)
	var doc struct {
		DB        int
		Databases []int
		Verdicts  []struct {
			Key      string
			DB       int
			Commands []string
		}
	}
	if err := json.Unmarshal([]byte(e.Out), &doc); err != nil || len(doc.Verdicts) != 1 {
		t.Fatalf("%v:\n%s", err, e.Out)
	}
	v := doc.Verdicts[0]
	isAboutLock := doc.DB == 1 && v.DB == 1 && v.Key == "lock:order:42"
	namesDatabase := len(v.Commands) == 1 && strings.HasSuffix(v.Commands[0], "--db 1")
	if !isAboutLock || !namesDatabase || !slices.Equal(doc.Databases, []int{0, 1}) {
		t.Error(e.Out)
	}
}

func TestAFreeNameStaysQuietBesideAnotherDatabase(t *testing.T) {
	t.Parallel()
	e := whyWithoutLimit(deadInDatabase1(t), "checkout")
	harness.WantPrinted(t, e, exit.OK, `Database 1: No key or lock with the name checkout was found.\n`)
	harness.WantPrinted(t, e, exit.OK, `To watch database 0 for longer:\s+dlock why checkout --for 1m\n$`)
	harness.WantUnsaid(t, e, "--db")
}

func TestADeniedDatabaseDoesNotFailTheCheckOfAName(t *testing.T) {
	t.Parallel()
	s := deadInDatabase1(t)
	s.Send("ACL SETUSER default -select")
	harness.WantPrinted(t, whyWithoutLimit(s, "checkout"), exit.OK, `Database 1 was not checked: `)
}

func TestWhyStaysInTheDatabaseThatAStatementDescribes(t *testing.T) {
	t.Parallel()
	e := whyWithoutLimit(deadInDatabase1(t), "lock:order:42", "--max-hold", "lock:order:*=1m")
	harness.WantPrinted(t, e, exit.Incomplete, `dlock why lock:order:42 --db 1`)
	harness.WantUnsaid(t, e, "Database 1:")
}
