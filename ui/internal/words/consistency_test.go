package words

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// heldOnOneServer is a plain lock that was acquired a second before the briefing.
func heldOnOneServer() (*inspect.Lock, Briefing) {
	const token = "1ba2c3d4-1111-4222-8333-44445555582e"
	now := time.Unix(1e9, 0)
	end := inspect.Expiry{At: now.Add(12*time.Minute + 45500*time.Millisecond)}
	l := &inspect.Lock{
		ID: inspect.ID{Key: "lock:a"}, State: inspect.Held, Votes: inspect.Votes{Agree: 1, Need: 1, Of: 1}, Expiry: end, HeldSince: now.Add(-time.Second),
		Owners: []inspect.Owner{{Token: token, Holds: true, Votes: []string{"n1"}, Expiry: end}},
	}
	return l, Briefing{Voice: Voice{Live: true}, Snapshot: &inspect.Snapshot{At: now}, Now: now, Samples: true}
}

func mustRead(t *testing.T, got text.Safe, want string) {
	t.Helper()
	if !strings.HasPrefix(string(got), want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestUpperBoundsOfALockAreRoundedUp(t *testing.T) {
	l, b := heldOnOneServer()
	l.State, l.Votes = inspect.Unknown, inspect.Votes{Agree: 1, Need: 2, Of: 3, Unreachable: 1}
	mustRead(t, b.Countdown(l, b.Now), "≤12m46s")
	mustRead(t, b.Countdown(l, b.Now), "≤12m46s")
	mustRead(t, copyLeft(l.Expiry, b.Now), "; the key there expires within 12m46s")
	mustRead(t, Lasted(1550*time.Millisecond, false, true), "≤ 1.6s")
}

func TestTheTextAfterAStateWordExplainsIt(t *testing.T) {
	l, b := heldOnOneServer()
	mustRead(t, b.Why(b.Snapshot, l, b.Now), "the key exists")
	l.Flags, l.Findings = []inspect.Flag{inspect.Stuck}, []inspect.Finding{{ID: "stuck", Threshold: 10 * time.Minute}}
	if got := b.OfLock(l).Head; got.Label != "LONG-HELD" || got.Text != "held longer than 10m" {
		t.Errorf("%+v", got)
	}
	l.Flags = []inspect.Flag{inspect.NoExpiry}
	mustRead(t, b.Why(b.Snapshot, l, b.Now), "no TTL")
	mustRead(t, Voice{}.Why(b.Snapshot, l, b.Now), "the key exists") // printed, it follows HELD
}

func TestTracingIsOfferedForWhatItCanFind(t *testing.T) {
	l, b := heldOnOneServer()
	mustRead(t, hintOf(b.OfLock(l)), "Press o to find the holder and waiters.")
	mustRead(t, hintOf(b.OfLock(l.WithTraceResult(inspect.TraceResult{At: b.Now}))), "Press o to identify the next holder")
	l.Expiry = inspect.Expiry{Never: true}
	mustRead(t, hintOf(b.OfLock(l)), "Press o to check for waiters.")
}

func hintOf(b Brief) text.Safe {
	for _, f := range b.Facts {
		if f.Label == "hint" {
			return f.Text
		}
	}
	return ""
}

func TestAReleaseShowsThatATraceSawNoWaiters(t *testing.T) {
	l, b := heldOnOneServer()
	l = l.WithTraceResult(inspect.TraceResult{At: b.Now.Add(-3 * time.Second)})
	mustRead(t, b.Successor(l, l.Owners[0], b.Now), "none in the last MONITOR sample (3s ago)")
}

func TestAReleaseShowsRefusedAttempts(t *testing.T) {
	held, b := heldOnOneServer()
	recorded := *held
	recorded.Refused = 5
	for _, l := range []*inspect.Lock{
		recorded.WithTraceResult(inspect.TraceResult{At: b.Now}),
		held.WithTraceResult(inspect.TraceResult{At: b.Now, FailedAttempts: 5}),
	} {
		mustRead(t, b.Successor(l, l.Owners[0], b.Now), "5 attempts refused during this hold")
		mustRead(t, UndoChance(new(inspect.Plan), l, b.Now), "unlikely to succeed")
	}
	l := recorded.WithTraceResult(inspect.TraceResult{
		At: b.Now, Waiters: []inspect.TracedClient{{Addr: "10.0.0.1:1", Count: 1, At: b.Now.Add(-3 * time.Second)}},
	})
	mustRead(t, b.Successor(l, l.Owners[0], b.Now), "1 likely (10.0.0.1), seen 3s ago; 5 attempts refused")
}

func TestAFutureTimeInAnUnknownValueMayBeAnExpiry(t *testing.T) {
	l, b := heldOnOneServer()
	l.Library, l.Owners[0].Token, l.Owners[0].Since = dialect.Unknown, "1000003600", b.Now.Add(time.Hour)
	mustRead(t, Join("", ownerTime(l, &l.Owners[0], b.Now)...), "contains 2001-09-09 02:46:40 UTC (an expiry time, or the client clock is wrong)")
	l.Library = dialect.Dlock
	mustRead(t, Join("", ownerTime(l, &l.Owners[0], b.Now)...), "requested 2001-09-09 02:46:40 UTC (client clock is wrong)")
}

func TestTheTimeOfAZnodeIsTheServers(t *testing.T) {
	l, b := heldOnOneServer()
	l.Habits.Store, l.Library, l.Owners[0].Since = dialect.ZooKeeper, "kazoo", b.Now.Add(-time.Minute)
	mustRead(t, Join("", ownerTime(l, &l.Owners[0], b.Now)...), "requested 1m00s ago (server clock)")
	l.Owners[0].Since = b.Now.Add(time.Hour)
	mustRead(t, Join("", ownerTime(l, &l.Owners[0], b.Now)...), "requested 2001-09-09 02:46:40 UTC (server clock is wrong)")
}

func TestAnUndoIsNoSignOfLife(t *testing.T) {
	l, b := heldOnOneServer()
	l.History = []inspect.Event{{At: l.HeldSince.Add(-time.Second), Kind: inspect.Operator, Token: l.Owners[0].Token, Text: "undo: restored on 1 of 1 nodes"}}
	mustRead(t, signText(l, b.Now, b.Now), "unknown: lock restored by undo 1s ago")
	if sign := l.Sign(b.Now); sign.Alive() || sign.Silent() {
		t.Error(sign)
	}
	l.History[0].Text = "undo: not restored; too late"
	mustRead(t, signText(l, b.Now, b.Now), "unknown: no renewal observed yet; acquired 1s ago")
}

func TestAMaskedValueIsNotCalledAToken(t *testing.T) {
	l, b := heldOnOneServer()
	l.Owners[0].Token = dialect.Mask("secret")
	mustRead(t, lockdesc.HoldersOf(l).Label(b.format()), "value sha256:")
}

func TestThePanelShowsTheValueOfAPossibleLock(t *testing.T) {
	l, b := heldOnOneServer()
	l.Owners[0].Token, l.Owners[0].Name, l.Flags = "1", "", []inspect.Flag{inspect.Perhaps}
	if f := b.owners(l)[0]; f.Label != "value" || f.Lead != "1" {
		t.Errorf("%+v", f)
	}
}

func TestLiveEventsOfOneServerCountNoNodes(t *testing.T) {
	e := inspect.Event{Kind: inspect.Operator, Text: "undo: restored on 1 of 1 nodes"}
	if got := (Voice{Live: true}).EventDetail(&e); got != "restored" {
		t.Error(got)
	}
}

// Advice to stop a holder must not read as advice about a client that a trace finds later.
func TestTheTraceHintIsNoPartOfTheAdvice(t *testing.T) {
	const advice = "Stop it."
	for _, c := range []struct {
		state         inspect.State
		finding, hint string
		traced        bool
	}{
		{inspect.Partial, "lost", "Press o to check for waiters.", false},
		{inspect.Partial, "lost", "", true},
		{inspect.Partial, "partial", "Press o to find the holder and waiters.", false},
		{inspect.Held, "retaken", "Press o to find the current holder and waiters.", false},
		{inspect.Held, "retaken", "Press o to identify the next holder.", true},
		{inspect.Held, "held-long", "Press o to identify the next holder.", true},
	} {
		l, b := heldOnOneServer()
		l.State, l.Findings = c.state, []inspect.Finding{{ID: c.finding, Severity: inspect.High, Advice: advice}}
		if c.traced {
			l = l.WithTraceResult(inspect.TraceResult{At: b.Now})
		}
		if got := b.OfLock(l); got.Do.Text != advice || string(hintOf(got)) != c.hint || got.Facts[0].Label != "holder" {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}
