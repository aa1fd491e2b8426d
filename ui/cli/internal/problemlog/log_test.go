package problemlog_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/metrics"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/problemlog"
)

const (
	token      = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	otherToken = "77be0142-0000-4c8e-9f0e-0b7c6f1b0001"
)

var start = time.Date(2026, 3, 4, 3, 0, 0, 0, time.UTC)

func at(second int) time.Time { return start.Add(time.Duration(second) * time.Second) }

// exporter polls once a second, and passes the snapshots on as dlock export does.
type exporter struct {
	collector *metrics.Collector
	log       *problemlog.Log
	second    int
	scan      inspect.Progress
	isDown    bool
	isBlocked bool
	leaders   []inspect.Leadership
	events    []inspect.Event
	lines     []string
}

func newExporter() *exporter {
	e := &exporter{collector: metrics.New(0), scan: inspect.Progress{Match: []string{"lock:*"}, Passes: 1}}
	e.log = problemlog.New(e, "prod")
	return e
}

func (e *exporter) Write(b []byte) (int, error) {
	if e.isBlocked {
		return 0, errors.New("blocked")
	}
	e.lines = append(e.lines, strings.TrimSpace(string(b)))
	return len(b), nil
}

func (e *exporter) poll(seconds int, locks ...*inspect.Lock) {
	node := inspect.NodeStatus{Name: "n1", State: inspect.NodeUp}
	if e.isDown {
		node.State = inspect.NodeDown
	}
	for range seconds {
		s := inspect.Snapshot{
			At:      at(e.second),
			Target:  inspect.Target{Quorum: 1, Nodes: []inspect.NodeStatus{node}},
			Scan:    e.scan,
			Locks:   locks,
			Leaders: e.leaders,
			Events:  e.events,
		}
		e.collector.Observe(s)
		e.log.Observe(&s, e.collector.Problems())
		e.second++
	}
}

// want checks the lines since the last call. Each has all of its phrases, which | separates.
func (e *exporter) want(t *testing.T, lines ...string) {
	t.Helper()
	if len(e.lines) != len(lines) {
		t.Fatalf("want %d lines, got:\n%s", len(lines), strings.Join(e.lines, "\n"))
	}
	for i, phrases := range lines {
		for phrase := range strings.SplitSeq(phrases, "|") {
			if !strings.Contains(e.lines[i], phrase) {
				t.Errorf("no %s in:\n%s", phrase, e.lines[i])
			}
		}
	}
	e.lines = nil
}

func (e *exporter) count(phrase string) (n int) {
	for _, line := range e.lines {
		if strings.Contains(line, phrase) {
			n++
		}
	}
	return n
}

func held(key string, findings ...string) *inspect.Lock {
	l := &inspect.Lock{
		ID:        inspect.ID{Key: key},
		State:     inspect.Held,
		Owners:    []inspect.Owner{{Token: token, Name: "web-3:4711", Holds: true, Votes: []string{"n1"}}},
		Votes:     inspect.Votes{Need: 1, Agree: 1, Of: 1},
		HeldSince: at(-120),
	}
	for _, id := range findings {
		l.Findings = append(l.Findings, inspect.Finding{ID: id, Severity: inspect.Medium})
	}
	return l
}

func overdue(key string) *inspect.Lock { return held(key, evidence.FindingOverdue) }

func with(l *inspect.Lock, change func(*inspect.Lock)) *inspect.Lock {
	changed := *l
	change(&changed)
	return &changed
}

// gone is the lock after an event that ended its hold.
func gone(l *inspect.Lock, end inspect.Event) *inspect.Lock {
	return with(l, func(l *inspect.Lock) {
		end.Key = l.ID.Key
		end.Token = token
		end.Owner = l.Owners[0].Name
		l.State = inspect.Expired
		l.Findings = nil
		l.Owners = []inspect.Owner{{Token: token, Name: end.Owner}}
		l.History = []inspect.Event{end}
		l.GoneAt = end.At
	})
}

func TestAProblemHasALineAfterTenSecondsAndOneAtItsEnd(t *testing.T) {
	e := newExporter()
	l := overdue("lock:order:42")
	e.poll(10, held("lock:healthy"), l)
	e.want(t)
	e.poll(600, held("lock:healthy"), l)
	e.want(t, `time=2026-03-04T03:00:10.000Z level=WARN msg=problem deployment=prod key=lock:order:42 group=order:* `+
		`status=overdue holder=web-3:4711 token_sha256=ecb79a2a971f70fc age=2m10s waiters=? since=2026-03-04T03:00:00.000Z`)
	// A lock's history gets an event only in the next poll.
	released := gone(l, inspect.Event{Kind: inspect.Released, At: at(e.second)})
	e.events = released.History
	released.History = nil
	e.poll(20, released)
	e.want(t, `time=2026-03-04T03:10:10.000Z level=INFO msg="problem ended" deployment=prod key=lock:order:42 group=order:* `+
		`status=overdue holder=web-3:4711 token_sha256=ecb79a2a971f70fc duration=10m10s how=released`)
}

func TestShortProblemsHaveNoLine(t *testing.T) {
	e := newExporter()
	for range 10 {
		e.poll(10, overdue("lock:a"))
		e.poll(10, held("lock:a"))
	}
	e.want(t)
}

func TestASeriesOfShortProblemsIsOneProblem(t *testing.T) {
	unrelated := overdue("lock:nightly")
	for gap, duration := range []string{"8m19s", "9m58s"} {
		e := newExporter()
		e.poll(20, unrelated)
		e.want(t, "key=lock:nightly")
		for n := range 100 {
			e.poll(5, overdue(fmt.Sprint("lock:order:", n)), unrelated)
			e.poll(gap, unrelated)
			if n == 9 { // before any alert
				e.want(t, "msg=problem |key=lock:order:|group=order:* status=overdue holder=web-3:4711|since=2026-03-04T03:00:20|short_problems=")
			}
		}
		e.want(t)
		e.poll(60, unrelated)
		e.want(t, "problem ended|group=order:*|duration="+duration+" short_problems=100")
	}
}

func TestASeriesNeedsOneGroupWithoutALineAndAnAlert(t *testing.T) {
	partial := func(l *inspect.Lock) { l.State = inspect.Partial }
	for name, c := range map[string]struct {
		locks func(n int) []*inspect.Lock
		want  []string
	}{
		"several groups": {locks: func(n int) []*inspect.Lock {
			return []*inspect.Lock{overdue(fmt.Sprintf("lock:%c:%d", 'a'+n%3, n))}
		}},
		"no alert": {locks: func(n int) []*inspect.Lock {
			return []*inspect.Lock{with(held(fmt.Sprint("lock:a:", n)), partial)}
		}},
		"a line": {want: []string{"key=lock:a:999 "}, locks: func(n int) []*inspect.Lock {
			return []*inspect.Lock{overdue(fmt.Sprint("lock:a:", n)), overdue("lock:a:999")}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			e := newExporter()
			for n := range 100 {
				e.poll(5, c.locks(n)...)
			}
			e.want(t, c.want...)
		})
	}
}

func TestLongProblemsAreNoSeries(t *testing.T) {
	e := newExporter()
	for n := range 20 {
		e.poll(12, overdue(fmt.Sprint("lock:order:", n)))
	}
	if e.count("msg=problem ") != 20 || e.count("short_problems") != 0 {
		t.Errorf("want one start for each lock, got %q", e.lines)
	}
}

// DlockHeldTooLong pages after a single scrape.
func TestPassingAStatedLimitIsLoggedAtOnce(t *testing.T) {
	e := newExporter()
	e.poll(1, with(overdue("lock:a"), func(l *inspect.Lock) { l.Stated = &inspect.Statement{Glob: "lock:a", MaxHold: time.Minute} }))
	e.poll(1)
	e.want(t, "msg=problem |key=lock:a|status=overdue holder=web-3:4711", "problem ended|key=lock:a")
}

func TestProblemsEndDuringAFirstScanThatHasCoveredThem(t *testing.T) {
	e := newExporter()
	e.scan.Passes = 0
	e.scan.MatchPercent = 100
	e.poll(1, overdue("lock:a"), overdue("lock:short"))
	e.poll(19, overdue("lock:a"))
	e.poll(1, overdue("lock:short"))
	e.poll(1)
	e.want(t, "msg=problem |key=lock:a", "problem ended|key=lock:a|duration=20s")

	e.poll(11, overdue("lock:a"))
	e.want(t, "key=lock:a")
	e.scan.MatchPercent = 50
	e.poll(20)
	e.want(t)
}

func TestHowAProblemEnded(t *testing.T) {
	l := overdue("lock:a")
	afterExpiry := &inspect.Reason{Cause: inspect.CauseAfterExpiry | inspect.CauseExpected}
	withEvent := func(e inspect.Event) []*inspect.Lock {
		e.Key = "lock:a"
		return []*inspect.Lock{with(held("lock:a"), func(l *inspect.Lock) { l.History = []inspect.Event{e} })}
	}
	for _, c := range []struct {
		want  string
		after []*inspect.Lock
	}{
		{"how=expired", []*inspect.Lock{gone(l, inspect.Event{Kind: inspect.Ended, At: at(20)})}},
		{"how=expired", withEvent(inspect.Event{Kind: inspect.HandedOver, At: at(20), Reason: afterExpiry})},
		{"how=handed-over", withEvent(inspect.Event{Kind: inspect.HandedOver, At: at(20)})},
		{`how="status changed to held"`, withEvent(inspect.Event{Kind: inspect.Released, At: at(-130)})},
		{`how="became part of a leak"`, []*inspect.Lock{held("lock:a", evidence.FindingOverdue, evidence.FindingLeaked)}},
		{"duration=20s", nil},
	} {
		e := newExporter()
		e.poll(20, l)
		e.poll(1, c.after...)
		if len(e.lines) != 2 || !strings.HasSuffix(e.lines[1], c.want) {
			t.Errorf("want an end with %s, got %q", c.want, e.lines)
		}
	}
}

func TestWaitersThatComeAndGoContinueOneProblem(t *testing.T) {
	e := newExporter()
	alone := overdue("lock:a")
	awaited := with(alone, func(l *inspect.Lock) { l.Waiters = inspect.Known(3) })
	for range 5 {
		e.poll(4, alone)
		e.poll(4, awaited)
	}
	e.want(t, "status=overdue")
	for range 5 {
		e.poll(30, awaited)
		e.poll(30, alone)
	}
	e.want(t, "status=blocking|waiters=3|since=2026-03-04T03:00:00")
	e.poll(1)
	e.want(t, "problem ended|status=blocking|duration=5m40s")
}

func TestAnOutageNeitherBeginsNorEndsAProblem(t *testing.T) {
	e := newExporter()
	unread := func(l *inspect.Lock) { l.State = inspect.Unknown }
	e.poll(11, overdue("lock:a"), held("lock:b"))
	e.want(t, "key=lock:a")
	e.isDown = true
	e.poll(60, with(held("lock:a"), unread), with(held("lock:b"), unread))
	e.poll(60)
	e.isDown = false
	e.poll(60, overdue("lock:a"), held("lock:b"))
	e.want(t)
}

func TestALeakIsOneProblem(t *testing.T) {
	leak := func(first, last int) []*inspect.Lock {
		locks := []*inspect.Lock{held(fmt.Sprint("lock:order:", first), evidence.FindingLeak, evidence.FindingOverdue)}
		for n := first + 1; n <= last; n++ {
			l := held(fmt.Sprint("lock:order:", n), evidence.FindingLeaked, evidence.FindingOverdue)
			if n%2 == 0 {
				l.Flags = []inspect.Flag{inspect.NoExpiry}
			}
			locks = append(locks, l)
		}
		return locks
	}
	e := newExporter()
	e.poll(20, leak(1, 300)...)
	e.want(t, "key=lock:order:1 group=order:* status=leak holder=web-3:4711|locks=300")
	e.poll(20, leak(2, 500)...)
	e.poll(20, leak(400, 500)...)
	e.want(t)
	e.poll(1)
	e.want(t, "problem ended|key=lock:order:1 |duration=1m00s locks=499")
}

func TestALossIsLoggedAtOnceWithItsHolder(t *testing.T) {
	lost := inspect.Event{Kind: inspect.Released, At: start, Reason: &inspect.Reason{Cause: judge.CauseLost}}
	retaken := with(held("lock:b", evidence.FindingRetaken), func(l *inspect.Lock) {
		reason := &inspect.Reason{Cause: inspect.CauseAfterExpiry, FromToken: otherToken}
		l.History = []inspect.Event{{Kind: inspect.HandedOver, Key: "lock:b", At: start, Token: token, Reason: reason}}
	})
	e := newExporter()
	e.poll(1, gone(held("lock:a"), lost), retaken)
	e.want(t,
		`key=lock:a|status=lost |previous_holder=web-3:4711 cause="lost in a node restart"`,
		"key=lock:b|status=two-holders? holder=web-3:4711|previous_holder=77be…0001 cause=expired")
}

func TestALateAlarmAboutAnExpiryNamesTheHolderOfThatTime(t *testing.T) {
	l := held("lock:a", evidence.FindingRetaken)
	l.Findings[0].Text = "The lock expired at 02:57:00: its holder at that time, web-1:7, may still be running."
	e := newExporter()
	e.poll(1, l)
	e.want(t, `status=two-holders? holder=web-3:4711|cause="The lock expired at 02:57:00|web-1:7`)
}

func TestLocksThatAlertsCountWithoutAProblemStatus(t *testing.T) {
	degraded := func(third inspect.Answer) *inspect.Lock {
		return with(held("lock:a"), func(l *inspect.Lock) {
			l.Flags = []inspect.Flag{inspect.Degraded}
			l.Findings = []inspect.Finding{{ID: evidence.FindingDegraded}}
			l.Copies = []inspect.Copy{{Answer: inspect.AnswerHeld}, {Answer: inspect.AnswerHeld}, {Answer: third}}
		})
	}
	possibleSplit := with(held("lock:a"), func(l *inspect.Lock) {
		l.State = inspect.Split
		l.Flags = []inspect.Flag{inspect.Perhaps}
	})
	chainedPastLimit := with(held("lock:a", evidence.FindingOverdue, evidence.FindingChained), func(l *inspect.Lock) {
		l.Stated = &inspect.Statement{Glob: "lock:a", MaxHold: time.Minute}
	})
	for _, c := range []struct {
		lock *inspect.Lock
		want []string
	}{
		{degraded(inspect.AnswerUnreachable), nil},
		{degraded(inspect.AnswerFree), []string{"status=degraded"}},
		{possibleSplit, []string{"status=split"}},
		{chainedPastLimit, []string{"status=overdue"}},
		{with(overdue("lock:a"), func(l *inspect.Lock) { l.Muted = true }), nil},
	} {
		e := newExporter()
		e.poll(60, c.lock)
		e.want(t, c.want...)
	}
}

func TestAMissingLeaderIsLoggedWithItsLastHolder(t *testing.T) {
	leader := with(held("lock:scheduler"), func(l *inspect.Lock) {
		l.Stated = &inspect.Statement{Glob: "lock:scheduler", Leaders: inspect.Known(1)}
	})
	e := newExporter()
	gap := func(seconds int) {
		e.leaders = []inspect.Leadership{{Glob: "lock:scheduler", Stated: 1, MissingSince: at(e.second)}}
		e.poll(10, gone(leader, inspect.Event{Kind: inspect.Ended, At: at(e.second)}))
		e.poll(seconds - 10)
		e.leaders = []inspect.Leadership{{Glob: "lock:scheduler", Stated: 1, Leading: 1}}
		e.poll(1, with(leader, func(l *inspect.Lock) {
			l.Owners = []inspect.Owner{{Token: otherToken, Name: "web-4:9", Holds: true, Votes: []string{"n1"}}}
		}))
	}
	gap(299)
	e.want(t)
	gap(400)
	e.want(t,
		`time=2026-03-04T03:10:00|key=lock:scheduler group=scheduler status=no-leader holder="last: web-3:4711"|leaders=0/1|since=2026-03-04T03:05:00`,
		`problem ended|status=no-leader|duration=6m40s how="led by web-4:9"`)
}

func TestLinesHideSecretsAndCannotBeForged(t *testing.T) {
	const session = "k3J9xQ2mL8vB5nR7tY4wZ6aC1dF0gH9s"
	stores := func(key, value string) *inspect.Lock {
		return with(overdue(key), func(l *inspect.Lock) { l.Owners = []inspect.Owner{{Token: value, Holds: true}} })
	}
	for hidden, l := range map[string]*inspect.Lock{
		session:        overdue("lock:session:" + session),
		"jane@example": overdue("lock:mail:jane@example.com"),
		"opensesame":   stores("lock:door:pin", "opensesame"),
		token[4:12]:    stores("lock:a", token),
		"\n":           stores("lock:a\nlevel=INFO", "x\ny"),
		"\x1b":         stores("lock:\x1b[2J", "\x1b[2J"),
	} {
		e := newExporter()
		e.poll(11, l)
		e.poll(1)
		if len(e.lines) != 2 || e.count(hidden) > 0 {
			t.Errorf("want two lines without %q, got %q", hidden, e.lines)
		}
	}
}

func TestLinesHideThePasswordOfAURL(t *testing.T) {
	for _, c := range []struct{ key, value, want string }{
		{"lock:a", "postgres://app:hunter2@db:5432/x", "holder=hidden:"},
		{"lock:a", "redis://:hunter2@db", "holder=hidden:"},
		{"lock:a", "amqp://app:a@b/hunter2@mq", "holder=hidden:"},
		{"lock:a", "https://app:" + strings.Repeat("hunter2", 100) + "@web-3", "group=a status=overdue holder="},
		{"lock:sync:ftp://app:hunter2@nas/x", "web-3:4711", "key=lock:sync:ftp:sha256:| group=sync:ftp:* status=overdue holder=web-3:4711 "},
	} {
		owner := inspect.Owner{Token: c.value, Holds: true}
		l := with(overdue(c.key), func(l *inspect.Lock) { l.Owners = []inspect.Owner{owner} })
		e := newExporter()
		e.poll(11, l)
		e.poll(1)
		if e.count("hunter2") > 0 {
			t.Errorf("the password is in %q", e.lines)
		}
		e.want(t, c.want, c.want)
		if l.Owners[0].Token != c.value {
			t.Errorf("the snapshot's token has become %q", l.Owners[0].Token)
		}
	}
}

func TestOnlyARandomTokenHasTheHashOfTheAuditLog(t *testing.T) {
	const hex = "7f3a9c1e5b2d8f604a7c3e9b1d5f8a2c6e0b4d79"
	for value, isRandom := range map[string]bool{token: true, hex: true, "web-3:" + token: true, "web-3:4711": false, "1": false, "a=b": false} {
		e := newExporter()
		e.poll(11, with(overdue("lock:a"), func(l *inspect.Lock) { l.Owners = []inspect.Owner{{Token: value, Holds: true}} }))
		e.poll(1)
		if isRandom {
			e.want(t, "token_sha256="+clitest.TokenSHA256(value), "token_sha256="+clitest.TokenSHA256(value))
		} else if len(e.lines) != 2 || e.count("token_sha256") > 0 {
			t.Errorf("%s: %q", value, e.lines)
		}
	}
}

func TestABurstIsLimitedAndCounted(t *testing.T) {
	var locks []*inspect.Lock
	for n := range 200 {
		locks = append(locks, overdue(fmt.Sprintf("lock:a:%03d", n)))
	}
	e := newExporter()
	e.poll(69, locks...)
	if len(e.lines) != 61 || e.count("count=140") != 1 {
		t.Fatalf("%d lines in the first minute, the last is %s", len(e.lines), e.lines[len(e.lines)-1])
	}

	awaited := with(overdue("lock:z"), func(l *inspect.Lock) { l.Waiters = inspect.Known(1) })
	locks = append(slices.Clip(locks), awaited)
	e.poll(11, locks...)
	if e.count("key=lock:z ") != 1 {
		t.Error("the rest of the burst has kept out a new problem")
	}

	e.poll(300, locks...)
	e.poll(420)
	if e.count("msg=problem ") != 201 || e.count("problem ended") != 201 || e.count("count=") != 1 {
		t.Errorf("%d starts, %d ends and %d counts", e.count("msg=problem "), e.count("problem ended"), e.count("count="))
	}
}

func TestLinesFollowOnceStderrIsReadAgain(t *testing.T) {
	e := newExporter()
	e.poll(11, overdue("lock:a"))
	e.want(t, "key=lock:a")
	e.isBlocked = true
	e.poll(20, overdue("lock:b"))
	e.poll(200, overdue("lock:c"))
	e.isBlocked = false
	e.poll(120, overdue("lock:c"))
	if len(e.lines) != 3 || e.count("duration=11s") != 1 || e.count("key=lock:c") != 1 || e.count("count=2") != 1 {
		t.Errorf("want the end of a, the start of c and a count, got %q", e.lines)
	}
}
