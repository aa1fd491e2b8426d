package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

const loanTTL = 14 * 24 * time.Hour

// plantOld writes keys with random values that no client has used for two hours.
func plantOld(t *testing.T, server *redis.Client, format string, count int, ttl time.Duration) []string {
	t.Helper()
	return plantOldValues(t, server, format, count, ttl, uuidFrom)
}

func plantOldValues(
	t *testing.T, server *redis.Client, format string, count int, ttl time.Duration, valueOf func(key string) string,
) (keys []string) {
	t.Helper()
	for n := range count {
		key := fmt.Sprintf(format, 1000+n)
		server.Set(t.Context(), key, valueOf(key), 0)
		dump := server.Dump(t.Context(), key).Val()
		if err := server.Do(t.Context(), "RESTORE", key, ttl.Milliseconds(), dump, "REPLACE", "IDLETIME", 7200).Err(); err != nil {
			t.Fatal(err)
		}
		keys = append(keys, key)
	}
	return keys
}

func TestLoansArePossibleLocksAndFailNoCheck(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	hideUptime(s)
	plantOld(t, s.Database(0), "ebook:lease:%d", 30, loanTTL)
	const byAge = "problem,stuck,silent,long-held,overdue,blocking"
	saved := s.Run("ls", "--fail-on", byAge, "-o", "json")
	harness.WantCode(t, saved, exit.OK)
	file := filepath.Join(t.TempDir(), "locks.json")
	if err := os.WriteFile(file, []byte(saved.Out), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.WantCode(t, s.Run("ls", "--fail-on", byAge, "--from", file), exit.OK)
	harness.WantPrinted(t, s.Run("ls"), exit.OK, `(PERHAPS +ebook:lease:\d+ [^\n]*\n){10}`)
	harness.WantOnEitherStream(t, s.Run("doctor"), "is a possible lock", "!Held for", "!MEDIUM")

	chosen := s.Run("ls", "ebook:*", "--fail-on", "stuck")
	harness.WantPrinted(t, chosen, exit.Trouble, "30 locks stuck")
	harness.WantUnsaid(t, chosen, "data =")

	plantOld(t, s.Database(0), "billing:lock:%d", 30, loanTTL)
	s.SetIdle("import:lock", harness.UniqueToken, loanTTL)
	leaked := s.Run("ls", "--fail-on", "stuck")
	harness.WantPrinted(t, leaked, exit.Trouble, "31 locks stuck")
	harness.WantUnsaid(t, leaked, "data =")
}

// 0.23.0 saved a loan as a stuck lock with the finding "perhaps".
func TestLoansInAnOlderFileFailNoCheck(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	hideUptime(s)
	plantOld(t, s.Database(0), "ebook:lease:%d", 3, loanTTL)
	few := s.Run("ls", "-o", "json").Out
	older := regexp.MustCompile(`"id": ?"stuck"`).ReplaceAllString(few, `"id": "perhaps"`)

	file := filepath.Join(t.TempDir(), "locks.json")
	for _, c := range []struct {
		content, options string
		want             int
	}{
		{few, "--fail-on stuck", exit.Trouble},
		{older, "--fail-on stuck,silent,long-held,problem", exit.OK},
		{older, "--fail-on stuck ebook:*", exit.Trouble},
		{older, "--fail-on stuck --max-hold ebook:*=1m", exit.Trouble},
	} {
		if err := os.WriteFile(file, []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		harness.WantCode(t, s.Run(append([]string{"ls", "--from", file}, strings.Fields(c.options)...)...), c.want)
	}
}

func TestRecordsDoNotKeepARestartAnAlarm(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	plantOld(t, s.Database(0), "ebook:lease:%d", 30, loanTTL)
	harness.WantOnEitherStream(t, s.Run("doctor", "--watch", "0"), "30 possible locks", "!may have lost locks")
	plantOld(t, s.Database(0), "lock:ebook:%d", 30, loanTTL)
	harness.WantOnEitherStream(t, s.Run("doctor", "--watch", "0"), "may have lost locks")
}

func TestACheckPrintsTheLineThatMarksItsKeysAsData(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	hideUptime(s)
	locked := func(string) string { return "locked" } // Redis keeps no idle time for 1
	plantOldValues(t, s.Database(0), "car:lock:%d", 20, time.Hour, locked)
	plantOldValues(t, s.Database(0), "card:lock:%d", 20, time.Hour, locked)
	config := filepath.Join(t.TempDir(), "config.toml")
	runWith := func(line string, args ...string) harness.Result {
		if err := os.WriteFile(config, []byte("[profile.prod]\n"+line+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		return harness.RunAwaiting(t, append(s.Env(), "DLOCK_CONFIG="+config), append(args, "--profile", "prod"))
	}

	for _, check := range [][]string{{"ls", "--fail-on", "stuck"}, {"doctor"}} {
		failed := runWith(`data = ["car:*"]`, check...)
		harness.WantCode(t, failed, exit.Trouble)
		line := regexp.MustCompile(`data = \[.*\]`).FindString(failed.Err)
		if line != `data = ["car:*", "card:lock:*"]` {
			t.Fatalf("%v says %q", check, failed.Err)
		}
		harness.WantCode(t, runWith(line, check...), exit.OK)

		s.SetIdle("lock:dead", harness.UniqueToken, 0)
		harness.WantUnsaid(t, runWith("", check...), "data =")
		s.Send("DEL lock:dead")
	}
}

func TestACheckAdvisesNoDataForLocksThatTheExporterHasSeenReleased(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	keys := plantOldValues(t, s.Database(0), "card:lock:%d", 21, time.Hour, func(string) string { return "1" })
	address, _ := startExporter(t, s.Env(), "--stuck-after=1s")
	check := func() harness.Result { return laptopOf(s).Run("ls", "--fail-on", "stuck", "--exporter", address) }
	labtest.Eventually(t, "the check advises the line", func() bool { return strings.Contains(check().Err, "data =") })

	s.Send("DEL " + keys[0])
	labtest.Eventually(t, "the check fails without it", func() bool {
		e := check()
		return strings.Contains(e.Err, "20 locks stuck") && !strings.Contains(e.Err, "data =")
	})
}

func TestACheckAdvisesNoDataForLocksThatItHasSeenReleasedWhileItWaited(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	hideUptime(s)
	plantOldValues(t, s.Database(0), "card:lock:%d", 20, time.Hour, func(string) string { return "locked" })
	harness.WantPrinted(t, s.Run("ls", "--fail-on", "stuck,problem"), exit.Trouble, "data =")

	s.Send("SET card:lock:2000 " + uuidFrom("short"))
	e, hasWaited := checkDuring(s, "DEL card:lock:2000", "stuck,problem")
	harness.WantPrinted(t, e, exit.Trouble, "20 locks stuck")
	if !hasWaited || strings.Contains(e.Err, "data =") {
		t.Errorf("has waited: %v\n%s", hasWaited, e.Err)
	}
}

func TestRecordsAddLittleToTheExportersCost(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	perSecond := func(args ...string) int {
		var d struct {
			Costs []struct {
				PerSecond int `json:"commands_per_second"`
			}
		}
		e := s.Run(append([]string{"doctor", "--watch", "0", "-o", "json"}, args...)...)
		if err := json.Unmarshal([]byte(e.Out), &d); err != nil {
			t.Fatal(err)
		}
		const export = 1
		return d.Costs[export].PerSecond
	}
	idle := perSecond()
	plantOld(t, s.Database(0), "ebook:lease:%d", 300, loanTTL)
	found := perSecond()
	chosen := perSecond("ebook:*")
	if found > idle+2 || chosen < 10*idle {
		t.Errorf("%d commands a second without the keys, %d with them, and %d with their glob", idle, found, chosen)
	}
}

func TestWhyPrintsNoReleaseForARecordThatIsOnlyRead(t *testing.T) {
	in := harness.NewClientSite(t)
	loans := plantOld(t, in.Admin, "ebook:lease:%d", 30, loanTTL)
	in.Repeat(100*time.Millisecond, func(ctx context.Context, c *redis.Conn) { c.Get(ctx, loans[0]) })
	in.Evidence = []harness.Awaited{seemsRecord(loans[0], true)}
	e := in.Why("is probably data", loans[0], "--for", "2s")
	harness.WantOnEitherStream(t, e, `data = ["ebook:lease:*"]`, "!dlock release", "!abandoned")

	in.Poll(loans[1])
	in.Evidence = []harness.Awaited{seemsRecord(loans[0], true), seemsRecord(loans[1], false)}
	harness.WantUnsaid(t, in.Why("refused", loans[1], "--for", "2s"), "probably data")
}

func seemsRecord(key string, want bool) harness.Awaited {
	return func(r who.Report) bool {
		return r.Polling != nil && slices.ContainsFunc(r.Polling.Last.Locks, func(l *inspect.Lock) bool {
			return l.ID.Key == key && l.SeemsRecord() == want
		})
	}
}
