package tui

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/tuitest"
)

// job is a lock on five nodes that its owner renews.
func job(name, owner string, age time.Duration) *inspect.Lock {
	l := lockOf("lock:"+name, "hhhhh", inspect.Held, 28*time.Second)
	l.Owners[0].Name, l.HeldSince, l.Waiters = owner, ago(age), inspect.Known(0)
	l.Renewals, l.LastRenewal, l.RenewalPeriod = 3, ago(2*time.Second), 10*time.Second
	if age > 10*time.Minute {
		l.Flags = []inspect.Flag{inspect.Stuck}
	}
	return &l
}

func queueUp(l *inspect.Lock, n int, longest time.Duration) *inspect.Lock {
	l.Waiters = inspect.Known(n)
	for i := range n {
		l.WaiterList = append(l.WaiterList, dialect.Waiter{Owner: fmt.Sprintf("etl/batch-%d:220%d", i+4, i), Since: ago(longest / time.Duration(i+1))})
	}
	return l
}

var onCallStates = []string{"well", "blocking", "many", "node", "quorum", "split"}

var onCallSizes = [][2]int{{80, 24}, {120, 36}, {170, 40}, {200, 50}}

// onCall is a deployment in one of those states.
func onCall(state string) inspect.Snapshot {
	s := nothing()
	s.Findings = incident().Findings[3:]
	s.Events = []inspect.Event{{At: ago(time.Minute), Kind: inspect.Taken, Key: "lock:billing:invoice-export", Owner: "invoice-worker/bill-7:4211"}}
	reports, catalog := job("reports:month-end", "reports-cron/batch-2:811", 3036*time.Second), job("catalog:import:acme", "importer/cat-1:5", 16*time.Minute)
	billing := job("billing:invoice-export", "invoice-worker/bill-7:4211", time.Minute)
	stock := job("inventory:sku:71-2000", "stock-sync/inv-2:31", 3*time.Minute)
	backup, cart := job("db:backup", "backup-03", 22*time.Minute), job("checkout:cart:88120", "", 2*time.Minute)
	backup.Renewals, backup.LastRenewal, backup.Expiry = 0, time.Time{}, in(4050*time.Second)
	backup.Library, backup.Idle = "redis-py", inspect.Known(22*time.Minute)
	for i := range backup.Copies {
		backup.Copies[i].Expiry = backup.Expiry
	}
	backup.Waiters, cart.Waiters = inspect.Maybe[int]{}, inspect.Maybe[int]{}
	s.Locks = []*inspect.Lock{reports, catalog, billing, stock, backup, cart, job("scheduler:leader", "scheduler/core-1:1", 312*time.Minute)}
	for i := range 12 {
		s.Locks = append(s.Locks, job(fmt.Sprint("orders:settle:", 10+i), fmt.Sprintf("orders-api/web-%d:2198", i+1), time.Duration(i+1)*time.Minute))
	}
	if state == "blocking" || state == "many" {
		queueUp(reports, 6, 724*time.Second)
	}
	if state == "split" || state == "many" {
		l := lockOf("lock:payments:payout:2026-03-14", "hhoof", inspect.Split, 47*time.Minute)
		l.Owners[0].Name, l.Owners[1].Name = "payouts/pay-3:61", "payouts/pay-4:58"
		l.HeldSince, l.Owners[0].Since, l.Owners[1].Since = ago(200*time.Second), ago(200*time.Second), ago(198*time.Second)
		s.Locks = append(s.Locks, queueUp(&l, 2, 184*time.Second))
	}
	if state == "many" {
		queueUp(catalog, 1, time.Minute)
		queueUp(stock, 1, 14*time.Second)
		billing.Flags, billing.Expiry = []inspect.Flag{inspect.NoExpiry}, inspect.Expiry{Never: true}
	}
	for i, since := range map[string]map[int]time.Duration{"node": {2: 52}, "quorum": {1: 311, 3: 6, 4: 9}}[state] {
		n := &s.Target.Nodes[i]
		n.State, n.Error, n.Since, s.Complete = inspect.NodeDown, "connection refused", ago(since*time.Second), false
		for _, l := range s.Locks {
			l.Copies[i].Answer = inspect.AnswerUnreachable
			l.Votes.Unreachable++
			l.Votes.Agree--
			if l.Votes.Agree < l.Votes.Need {
				l.State, l.Flags = inspect.Unknown, nil
				l.Findings = []inspect.Finding{{ID: "unknown", Severity: inspect.High,
					Advice: "Do not take it for free before these nodes answer: restore them, or wait until every copy has expired."}}
			}
		}
	}
	return s
}

func onCallScreen(t *testing.T, state string, w, h int, l look) *testScreen {
	s := newScreen(t, w, h, l, Config{})
	s.load(onCall(state))
	return s
}

func TestOnCallScreens(t *testing.T) {
	for _, state := range onCallStates {
		for _, size := range onCallSizes {
			t.Run(fmt.Sprintf("%s-%dx%d", state, size[0], size[1]), func(t *testing.T) {
				golden.RequireEqual(t, onCallScreen(t, state, size[0], size[1], plain).maskedView()+"\n")
			})
		}
	}
}

func TestWhatToDoIsNeverCut(t *testing.T) {
	t.Parallel()
	for _, state := range onCallStates {
		for _, size := range labtest.Sample(3, [][2]int{{60, 16}, {79, 21}, {60, 24}, {80, 24}, {100, 24}, {160, 40}}) {
			s := onCallScreen(t, state, size[0], size[1], plain)
			if state == "well" {
				s.mustNotShow(" action  ")
				s.press("down")
			}
			for range 7 {
				s.mustShow(" action  ")
				s.mustNotShow("enter for more")
				s.press("down")
			}
		}
	}
}

func TestLeasesWithoutQuorum(t *testing.T) {
	snap := onCall("quorum")
	for _, n := range []int{1, 3, 4} {
		snap.Locks[0].Copies[n].Expiry, snap.Locks[1].Copies[n].Expiry = in(-time.Second), in(7*time.Second)
	}
	s := newScreen(t, 120, 40, plain, Config{})
	s.load(snap)
	s.mustShow(" 0s?   ─", " 7s   ━", "1 lock may have expired; next expiry in 7s", "(lock:catalog:import:acme)")
}

func TestHighFindingIsHintedBesideALock(t *testing.T) {
	s := onCallScreen(t, "blocking", 80, 24, plain)
	s.mustNotShow("HIGH")
	snap := onCall("blocking")
	snap.Findings[0].Severity = inspect.High
	s.load(snap)
	s.mustShow("> ■ BLOCKING", "node warning")
}

func TestEscLeavesTheEventsOfALock(t *testing.T) {
	s := onCallScreen(t, "blocking", 80, 24, plain)
	s.press("l")
	s.mustShow("for lock:reports:month-end")
	s.press("esc")
	s.mustShow("> ■ BLOCKING")
}

func TestWorstFirst(t *testing.T) {
	s := onCallScreen(t, "many", 80, 24, plain)
	got := fn.Map(s.app.locks.IDs[:7], func(id inspect.ID) string { return strings.Split(id.Key, ":")[1] })
	if want := strings.Fields("payments reports catalog billing db inventory checkout"); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestShortWaitsDoNotMoveALock(t *testing.T) {
	s := onCallScreen(t, "well", 80, 24, plain)
	for i, step := range []struct {
		waiters int
		longest time.Duration
		rises   bool
	}{{2, time.Second, false}, {2, 2 * time.Minute, true}, {2, time.Second, false}, {0, 0, false}} {
		snap := onCall("well")
		l := queueUp(snap.Locks[3], step.waiters, step.longest)
		l.HeldSince, l.HeldIsMinimum = snap.At.Add(-step.longest), false
		s.load(snap)
		hasRisen := slices.Index(s.app.locks.IDs, l.ID) <= 1 // the first row is a hold that is not renewed
		if hasRisen != step.rises || strings.Contains(s.lines()[1], "2 clients wait") != (step.waiters > 0) {
			t.Errorf("step %d:\n%s", i, s.view())
		}
	}
}

func TestNowUntilARowIsChosen(t *testing.T) {
	s := onCallScreen(t, "well", 80, 24, plain)
	for _, key := range []string{"down", "X"} {
		s.mustShow("─ Summary ")
		s.mustNotShow("> ●")
		s.press(key)
		s.mustShow("> ■ LONG-HELD    db:backup", "─ lock:db:backup ")
		if s.app.asking() {
			t.Fatal("asks about a row that nobody has chosen")
		}
		s.press("esc")
	}
	s.load(onCall("blocking"))
	s.mustShow("> ■ BLOCKING")
	s.load(onCall("well"))
	s.press("enter")
	s.mustShow("Details: lock:db:backup")
	s.press("esc")
	s.load(onCall("blocking"))
	s.mustShow("─ lock:db:backup ")
	s.press("X")
	if !s.app.asking() {
		t.Error("X does not ask about the chosen row")
	}
}

func TestHealthyScreenHasNoColourOfAProblem(t *testing.T) {
	s := onCallScreen(t, "well", 120, 36, coloured)
	for _, colour := range regexp.MustCompile(`[34]8;5;\d+`).FindAllString(s.view(), -1) {
		if colour == "38;5;166" || strings.HasPrefix(colour, "48") {
			t.Fatalf("%s is orange or a background", colour)
		}
	}
}

func TestQuietScreenChangesOnlyItsClockAndTTLs(t *testing.T) {
	s := onCallScreen(t, "well", 120, 36, plain)
	before, ttl := s.lines(), regexp.MustCompile(` +\d+s ↻[ ━╸─]*`)
	s.now = s.now.Add(time.Second)
	s.tick()
	for i, line := range s.lines() {
		if i == 0 && line == before[i] || i > 0 && ttl.ReplaceAllString(line, "") != ttl.ReplaceAllString(before[i], "") {
			t.Errorf("%q became %q", before[i], line)
		}
	}
}

func TestBarBeginsBehindTheState(t *testing.T) {
	s := onCallScreen(t, "blocking", 80, 24, mono)
	k := s.app.styles
	want := draw.NewLine(80).Add(k.Warn, "■ BLOCKING    ").Add(k.Plain, " ").Add(k.Cursor, "repor").Piece()
	if !strings.Contains(s.view(), strings.TrimSuffix(want, "\x1b[0m")) {
		t.Errorf("%q", s.lines()[4])
	}
}

func TestDegradedOnlyByNodesThatAnswer(t *testing.T) {
	for answers, want := range map[string]bool{"hhhuu": false, "hhhuf": true, "hhhoo": true} {
		if l := lockOf("k", answers, inspect.Held, time.Minute, inspect.Degraded); l.Status().Problem() != want {
			t.Errorf("%s: in trouble is not %v", answers, want)
		}
	}
}

func TestReadOnlyPanelAdvisesNoRelease(t *testing.T) {
	for _, state := range onCallStates {
		s := newScreen(t, 120, 36, plain, Config{ReadOnly: "--read-only"})
		s.load(onCall(state))
		s.mustNotShow(" X")
	}
}

func TestLockThatWaitsForItsTurnIsNotSilent(t *testing.T) {
	snap := onCall("well")
	snap.At, snap.Scan.Oldest = t0.Add(25*time.Second), t0
	if got := tuitest.Count(&snap, nil).Silent; got != 1 {
		t.Errorf("%d are silent, want the backup alone", got)
	}
}
