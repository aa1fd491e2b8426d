package e2e

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func listedKeys(s *harness.Site, args ...string) (keys []string) {
	for _, l := range s.Document(append([]string{"ls"}, args...)...).Locks {
		keys = append(keys, l.Key)
	}
	return slices.Sorted(slices.Values(keys))
}

func TestAllCommandsAgreeOnAStatedLimit(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	late := uuid.NewString()
	s.SetIdle("billing:42", late, 5*time.Hour)
	s.SetIdle("nightly-report", "yes", 5*time.Hour)
	s.SetIdle("lock:backfill", uuid.NewString(), 5*time.Hour)
	run := func(args ...string) harness.Result {
		return s.Run(append(args, "--max-hold=billing:*=1h", "--max-hold=nightly-report=1h", "--max-hold=lock:backfill=none")...)
	}

	for _, word := range []string{"problem", "overdue", "stuck"} {
		harness.WantPrinted(t, run("ls", "--fail-on", word), exit.Trouble, `found 2 locks .*\(billing:42, nightly-report\)`)
	}
	harness.WantPhrases(t, run("get", "billing:42").Out, "its stated limit is 1h", "a limit of 1h for billing:*")
	harness.WantPhrases(t, run("doctor").Out, "billing:*", "a limit of 1h", "1 lock")
	harness.WantJSON(t, "doctor", run("doctor", "-o", "json").Out)

	e := run("why", "billing:*", "--for", "1s")
	harness.WantCode(t, e, exit.Trouble)
	harness.WantPhrases(t, e.Out, "a limit of 1h for billing:*", "dlock release billing:42")

	e = run("why", "lock:backfill", "--for", "2s")
	harness.WantPhrases(t, e.Out, "any length was stated as normal", "dlock release lock:backfill")
	if e.Code == exit.Trouble {
		t.Errorf("an allowed hold is a problem:\n%s", e.Out)
	}

	saved := harness.WriteFile(t, run("ls", "-o", "json").Out)
	harness.WantPhrases(t, s.Run("get", "billing:42", "--from", saved).Out, "a limit of 1h for billing:*")
}

func TestStatedGlobsAreListedUnlessTheCommandNamesOthers(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send(fmt.Sprintf("SET lock:a %s EX 600;SET billing:1 %[1]s EX 600;SET job:1 %[1]s EX 600", uuid.New()))
	const stated = "--max-hold=billing:*=1h"
	if keys := listedKeys(s, stated); !slices.Equal(keys, []string{"billing:1", "lock:a"}) {
		t.Errorf("by default: %q", keys)
	}
	if keys := listedKeys(s, stated, "job:*"); !slices.Equal(keys, []string{"job:1"}) {
		t.Errorf("with a glob: %q", keys)
	}
}

func TestRunIgnoresTheVariableOfStatements(t *testing.T) {
	t.Parallel()
	e := harness.Invocation{Args: []string{"run", "job"}, Env: []string{"DLOCK_MAX_HOLD=5m"}}.Run(t)
	harness.WantUnsaid(t, e, "DLOCK_MAX_HOLD")
	e = harness.Invocation{Args: []string{"ls"}, Env: []string{"DLOCK_MAX_HOLD=5m"}}.Run(t)
	harness.WantPrinted(t, e, exit.Usage, "DLOCK_MAX_HOLD: the time is missing")
}

func TestAMistakenStatementDeletesAndShowsNoData(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	secret := uuid.NewString()
	s.SetIdle("order:1", secret, 5*time.Hour)
	s.SetIdle("order:2", `{"customer":"someone","total":12}`, 0)
	s.SetIdle("nightly", "enabled", 0)
	stated := []string{"--max-hold=order:*=1m", "--max-hold=nightly=1m"}

	e := s.Run(append([]string{"ls", "--only", "problem", "-o", "wide"}, stated...)...)
	for _, unsaid := range []string{secret, "order:2", "nightly"} {
		harness.WantUnsaid(t, e, unsaid)
	}
	for _, args := range [][]string{
		{"release", "--match", "order:*", "--if-held-for", "1m", "--yes"},
		{"release", "--match", "order:*", "--if-overdue", "--yes"},
		{"release", "order:1", "--force"},
		{"release", "nightly", "--force"},
	} {
		without := s.Run(args...)
		if with := s.Run(append(args, stated...)...); with.Code != without.Code {
			t.Errorf("%q exits with %d instead of %d: %s", args, with.Code, without.Code, with.Err)
		}
	}
	for _, key := range []string{"order:1", "order:2", "nightly"} {
		if s.Stored(1, key) == "" {
			t.Errorf("%s was deleted", key)
		}
	}
}

func TestNeitherAStatementNorTheExporterUnmasksATypedKey(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET nightly private-word EX 3000")
	address, _ := startExporter(t, s.Env(), "nightly")
	for _, option := range []string{"--max-hold=nightly=1h", "--exporter=" + address} {
		e := laptopOf(s).Run("ls", "nightly", "-o", "wide", option)
		harness.WantOnEitherStream(t, e, "HELD", "sha256:", "!private-word")
	}
}

func TestAStatedLeakWithoutHistoryHasOneRelease(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	for n := range 8 {
		s.SetIdle(fmt.Sprint("lock:order:", n), uuid.NewString(), 5*time.Hour)
	}
	const bulk = "dlock release --match 'lock:order:*' --if-held-for 2m --watch"
	e := s.Run("why", "lock:order:*", "--for", "2s", "--max-hold=lock:order:*=90s")
	harness.WantCode(t, e, exit.Trouble)
	harness.WantPhrases(t, e.Out, "is leaking", bulk)

	// That command would also release a lock that may be held for longer.
	e = s.Run("why", "lock:order:*", "--for", "2s", "--max-hold=lock:order:*=90s", "--max-hold=lock:order:77=none")
	harness.WantPhrases(t, e.Out, "is leaking", "by their keys", "dlock release lock:order:")
	harness.WantUnsaid(t, e, "--match")
	e = s.Run("why", "lock:order:*", "--for", "2s", "--max-hold=lock:order:*=90s,lock:order:[89]=none")
	harness.WantPhrases(t, e.Out, "by their keys")
}

func TestTheListOfAReleaseByAgeMarksLocksThatAreStatedToLastLonger(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	for _, key := range []string{"lock:order:1", "lock:order:2"} {
		s.SetIdle(key, uuid.NewString(), 5*time.Hour)
	}
	e := s.Run("release", "--match", "lock:order:*", "--if-held-for", "1s", "--watch", "--yes", "--max-hold=lock:order:1=3h")
	harness.WantCode(t, e, exit.OK)
	if strings.Count(e.Err, "yes, but stated with a limit of 3h") != 1 {
		t.Error(e.Err)
	}
}

func TestAMissingLeaderIsASuspectAtFirst(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send(fmt.Sprintf("SET lock:shard:1 %s EX 600;SET lock:cron %[1]s EX 600", uuid.New()))
	run := func(args ...string) harness.Result {
		return s.Run(append(args, "--leader=lock:scheduler", "--leader=lock:shard:*=2", "--leader=lock:cron")...)
	}

	e := run("ls", "--fail-on", "problem")
	harness.WantCode(t, e, exit.OK)
	harness.WantPhrases(t, e.Out, "lock:scheduler has no leader", "lock:shard:* has only 1 of its 2 leaders")
	harness.WantDocument(t, run("ls", "-o", "json").Out)

	e = run("why", "lock:scheduler", "--for", "2s")
	harness.WantCode(t, e, exit.OK)
	harness.WantPhrases(t, e.Out, "lock:scheduler has had no leader for at least", "Start its service")
	harness.WantUnsaid(t, e, "lock:shard:* has")
	harness.WantJSON(t, "why", run("why", "--for", "1s", "-o", "json").Out)

	recording := filepath.Join(t.TempDir(), "leaders.rec")
	harness.WantCode(t, run("watch", "--record", recording, "--for", "1s"), exit.OK)
	harness.WantPhrases(t, s.Run("ls", "--from", recording).Out, "lock:scheduler has")
}

func TestALeaderThatStaysMissingFailsACheck(t *testing.T) {
	t.Parallel()
	snapshot := harness.EveryKind()
	snapshot.Locks = nil
	snapshot.Leaders = []inspect.Leadership{{Glob: "lock:scheduler", Stated: 1, MissingSince: snapshot.At.Add(-6 * time.Minute)}}
	e := harness.Invocation{Args: []string{"ls", "--fail-on", "problem"}, Fake: harness.Answering(snapshot)}.Run(t)
	harness.WantCode(t, e, exit.Trouble)
	harness.WantPhrases(t, e.Out, "NO LEADER: lock:scheduler has had no leader for 6m")
	harness.WantPhrases(t, e.Err, "found 1 missing leader (lock:scheduler)")

	for args, want := range map[string]string{
		"ls --only problem":          "NO LEADER: lock:scheduler",
		"ls --only problem -o jsonl": `"missing_leader":{"glob":"lock:scheduler"`,
		"ls --only split -o jsonl":   "",
		"ls -o keys":                 "",
	} {
		out := harness.Invocation{Args: strings.Fields(args), Fake: harness.Answering(snapshot)}.Run(t).Out
		if !strings.Contains(out, want) || want == "" && out != "" {
			t.Errorf("%s printed %q, want %q", args, out, want)
		}
	}
}

func TestTypedLimitsGiveAFileTheStatusesOfItsServer(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.SetIdle("lock:backfill", uuid.NewString(), 5*time.Hour)
	s.SetIdle("lock:forever", uuid.NewString(), 0)
	for n := range 6 {
		s.SetIdle(fmt.Sprint("lock:order:", n), uuid.NewString(), 5*time.Hour)
	}
	recording := filepath.Join(t.TempDir(), "locks.rec")
	harness.WantCode(t, s.Run("watch", "--record", recording, "--for", "1s"), exit.OK)
	files := []string{
		recording,
		harness.WriteFile(t, s.Run("ls", "-o", "json").Out),
		harness.WriteFile(t, s.Run("ls", "-o", "json", "--max-hold=lock:*=1m").Out),
	}

	for _, stated := range []string{"lock:*=none", "lock:*=100h,lock:backfill=1m", "lock:*=100h,lock:forever=1m"} {
		for _, word := range []string{"problem", "overdue", "stuck"} {
			args := []string{"--only", word, "--max-hold", stated}
			want := listedKeys(s, args...)
			for n, file := range files {
				if got := listedKeys(s, append(args, "--from", file)...); !slices.Equal(got, want) {
					t.Errorf("%q lists %q from file %d, and %q from the server", args, got, n, want)
				}
			}
		}
	}
	harness.WantPhrases(t, s.Run("get", "lock:backfill", "--from", files[1], "--max-hold=lock:*=1m").Out, "its stated limit is 1m")
	harness.WantPhrases(t, s.Run("watch", "--from", recording, "--max-hold=lock:*=1m").Err, "does not change recorded events")

	// Whichever lock has the alarm of the leak, the others stay a problem without it.
	for n := range 6 {
		e := s.Run("ls", "lock:order:*", "--from", files[2], "--fail-on", "problem", fmt.Sprintf("--max-hold=lock:order:%d=none", n))
		harness.WantPrinted(t, e, exit.Trouble, "found 5 locks")
	}
}

func TestTheLeadersOfAFileFollowGlobsAndTypedStatements(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send(fmt.Sprintf("SET lock:shard:1 %s EX 600;SET lock:order:1 %[1]s EX 600", uuid.New()))
	const stated = "--leader=lock:shard:*=2"
	recording := filepath.Join(t.TempDir(), "leaders.rec")
	harness.WantCode(t, s.Run("watch", "--record", recording, "--for", "1s", stated), exit.OK)
	list := harness.WriteFile(t, s.Run("ls", "-o", "json", stated).Out)

	for _, file := range []string{recording, list} {
		ls := func(args ...string) harness.Result { return s.Run(append([]string{"ls", "--from", file}, args...)...) }
		harness.WantPhrases(t, ls("lock:s*").Out, "only 1 of its 2 leaders")
		harness.WantPhrases(t, ls("--leader=lock:shard:*=3").Out, "only 1 of its 3 leaders")
		harness.WantUnsaid(t, ls("lock:order:*"), "leader")
		harness.WantUnsaid(t, ls("--leader=lock:shard:*=1,lock:order:1"), "leader")
		harness.WantPhrases(t, ls("--leader=job:cron").Err, "may lack some keys")
	}
	harness.WantPhrases(t, s.Run("ls", "--from", recording, "--leader=lock:cron").Out, "lock:cron has no leader")
}

func TestAStatedClassWorksInEachCommandOfAnExporter(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send(fmt.Sprintf("SET lock:shard:0 %s EX 600;SET lock:shard:1 %[1]s EX 600;SET lock:shard:7 %[1]s EX 600", uuid.New()))
	address, _ := startExporter(t, s.Env(), "--leader=lock:shard:[0-2]=3", "--max-hold=lock:shard:1=999999h,lock:stok:*=1m")
	run := func(args ...string) harness.Result { return laptopOf(s).Run(append(args, "--exporter", address)...) }

	e := run("ls", "--fail-on", "problem")
	harness.WantCode(t, e, exit.OK)
	harness.WantPhrases(t, e.Out, "only 2 of its 3 leaders")
	harness.WantPhrases(t, run("why", "lock:shard:[0-2]", "--for", "1s").Out, "only 2 of its 3 leaders")

	const both = "3 leaders for lock:shard:[0-2], and any length"
	saved := run("ls", "-o", "json").Out
	harness.WantDocument(t, saved)
	harness.WantPhrases(t, s.Run("get", "lock:shard:1", "--from", harness.WriteFile(t, saved)).Out, both)

	out := run("doctor").Out
	for _, row := range []string{`lock:shard:\[0-2\] +\S+ ago`, `lock:stok:\* +never in`} {
		if !regexp.MustCompile(row).MatchString(out) {
			t.Errorf("no row %s in:\n%s", row, out)
		}
	}
	harness.WantJSON(t, "doctor", run("doctor", "-o", "json").Out)
}

func TestAnExporterRejectsAStatementThatCommandsWould(t *testing.T) {
	t.Parallel()
	e := harness.NewSite(t, lab.Process, 1).Run("export", "--listen=127.0.0.1:0", "--leader="+strings.Repeat("a*", 9))
	harness.WantPrinted(t, e, exit.Usage, "more than 8 stars")
}
