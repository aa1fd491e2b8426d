package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/record"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func atSecond(n int) time.Time { return fixedNow.Add(time.Duration(n) * time.Second) }

// queuedAt is a snapshot of lock:pay. Names are tokens too, and all waiters came in second 0.
func queuedAt(second int, holder string, since int, waiters ...string) inspect.Snapshot {
	l := lockOf("lock:pay", in(time.Hour), holder)
	l.Owners[0].Name, l.Owners[0].Holds, l.HeldSince, l.Waiters = holder, true, atSecond(since), inspect.Known(len(waiters))
	for _, w := range waiters {
		l.WaiterList = append(l.WaiterList, dialect.Waiter{Token: w, Owner: w, Since: fixedNow})
	}
	s := picture(1, []inspect.Lock{l})
	s.At, s.Interval = atSecond(second), time.Second
	return s
}

func recordRuns(t *testing.T, runs ...[]inspect.Snapshot) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "runs.rec")
	for _, run := range runs {
		w, err := record.Create(name, record.MinMax, "test")
		if err != nil {
			t.Fatal(err)
		}
		for n, s := range run {
			s.Seq += uint64(n)
			if err := w.Add(s); err != nil {
				t.Fatal(err)
			}
		}
		w.Close()
	}
	return name
}

func auditedAt(second int, token, outcome string) string {
	return fmt.Sprintf(`{"schema":1,"at":%q,"attempt":"%d","operator":"root@desk","sudo_user":"ana",`+
		`"key":"lock:pay","token_sha256":%q,"reason":"it | hangs","outcome":%q}`+"\n",
		atSecond(second).Format(time.RFC3339Nano), second, tokenSHA256(token), outcome)
}

func exportReport(t *testing.T, rec, audit string, code int) string {
	t.Helper()
	name := "none"
	if audit != "" {
		name = filepath.Join(t.TempDir(), "audit.jsonl")
		if err := os.WriteFile(name, []byte(audit), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	e := harness.Invocation{Args: []string{"replay", rec, "--export", "-", "--audit", name}}.Run(t)
	harness.WantCode(t, e, code)
	return e.Out
}

func TestReportOfSeveralRuns(t *testing.T) {
	type run = []inspect.Snapshot
	handOver := inspect.Event{At: atSecond(22), Kind: inspect.HandedOver, Key: "lock:pay", Token: "web-1", Owner: "web-1"}
	first := run{queuedAt(0, "batch", 0), queuedAt(3, "batch", 0, "web-1", "web-2")}
	second := run{queuedAt(20, "batch", 0, "web-1", "web-2"), withEvents(queuedAt(22, "web-1", 22, "web-2"), 0, handOver)}
	third := run{queuedAt(40, "cron", 35), queuedAt(42, "cron", 35)}
	released := auditedAt(21, "batch", "sending") + auditedAt(21, "batch", "released")
	all := recordRuns(t, first, second, third)
	want := exportReport(t, all, released, exit.OK)
	golden.RequireEqual(t, []byte(want))
	if got := exportReport(t, recordRuns(t, third, first, second), released+released, exit.OK); got != want {
		t.Errorf("joined in another order:\n%s", got)
	}
	exportReport(t, all, "no audit file\n", exit.Usage)

	own := func(sent int, by string) string {
		forced := inspect.Event{At: atSecond(sent), Kind: inspect.Operator, Key: "lock:pay", Token: "batch", Text: "force-release: released" + by}
		return recordRuns(t, run{second[0], second[1], withEvents(queuedAt(24, "web-1", 22), 0, handOver, forced)})
	}
	nextFile := queuedAt(4, "batch", 0)
	nextFile.Seq = 3
	for name, c := range map[string]struct{ rec, audit, has, lacks string }{
		"no audit file":      {all, "", "Where no operator is listed", "was force-released"},
		"ended in a gap":     {recordRuns(t, first, third), "", "| ≥ 3.0s | batch | unknown (gap in the recording) |", "42.0s | batch"},
		"taken in a gap":     {recordRuns(t, run{picture(1, nil)}, third), "", "1 lock, 1 acquisition", "Where no operator is listed"},
		"released in a gap":  {recordRuns(t, first, third), released, "| 21.0s | batch | force-released |", "Where no operator is listed"},
		"taken before":       {recordRuns(t, third), "", "1 lock, 1 acquisition", "Missing data"},
		"awaited before":     {recordRuns(t, second), "", "05:06:07 (before the first scan, from the lock's timestamp)", "in a gap"},
		"a full file":        {recordRuns(t, first, run{nextFile}), "", "1 lock, 1 acquisition", "Gap"},
		"another holder":     {all, auditedAt(21, "other", "released"), "(not in the recording)", "force-released"},
		"another day":        {all, auditedAt(-90000, "batch", "released"), "It stopped holding the lock at", "ana"},
		"no outcome":         {all, auditedAt(21, "batch", "sending"), "may not have succeeded", "force-released"},
		"a torn audit line":  {all, released + `{"sch`, "1 line of the audit log cannot be read", "Where no operator is listed"},
		"own release":        {own(21, "; sent by kim@desk"), "", "**kim@desk force-released `lock:pay`** at 05:06:28", "22.0s | batch"},
		"own, told late":     {own(24, ""), "", "**An operator force-released `lock:pay`** at 05:06:29", "kim"},
		"own, late, audited": {own(24, ""), released, "force-released `lock:pay`** at 05:06:28", "An operator"},
	} {
		if got := exportReport(t, c.rec, c.audit, exit.OK); !strings.Contains(got, c.has) || strings.Contains(got, c.lacks) {
			t.Errorf("%s: want %q and no %q:\n%s", name, c.has, c.lacks, got)
		}
	}
}

func TestWatchOfSeveralRuns(t *testing.T) {
	handOver := inspect.Event{At: atSecond(22), Kind: inspect.HandedOver, Key: "lock:pay", Token: "web-1"}
	forced := inspect.Event{At: atSecond(21), Kind: inspect.Operator, Key: "lock:pay", Token: "batch", Text: "force-release: released"}
	rec := recordRuns(t, []inspect.Snapshot{queuedAt(0, "batch", 0), queuedAt(3, "batch", 0)}, []inspect.Snapshot{
		queuedAt(20, "batch", 0), withEvents(queuedAt(22, "web-1", 22), 0, handOver), withEvents(queuedAt(24, "web-1", 22), 0, handOver, forced),
	})
	const gap, release = `\S+ +gap +not recorded for 17.0s, since 05:06:10\n`, `\S+ +operator .*\n\S+ +handed-over .*\n`
	for _, c := range []struct {
		option, want string
		code         int
	}{{"--renewals", gap + release, exit.OK}, {"--for=10s", gap, exit.OK}, {"--at=+20s", release, exit.OK}} {
		wantPrinted(t, harness.Invocation{Args: []string{"watch", "--from", rec, c.option}}.Run(t), c.code, "^"+c.want)
	}
}
