package lockview

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/tuitest"
)

func TestABusyLockHasTheVotesOfTheLastRefresh(t *testing.T) {
	for votes, want := range map[string]string{"fffff": "○○○○○", "ffffu": "○○○○✗"} {
		s := tuitest.Fresh(5)
		sc := tuitest.ContextOf(&s, 120, 36)
		sc.Handovers = new(screen.Handovers)
		sc.Handovers.Update(tuitest.Refs(tuitest.LockOf("lock:a", "hhhhh", inspect.Held, time.Minute)), s.At)
		l := tuitest.LockOf("lock:a", votes, inspect.Expired, 0)
		l.Findings = []inspect.Finding{{ID: evidence.FindingHot, Severity: inspect.Low}}
		ln := draw.NewLine(30)
		drawVotes(sc, ln, &l, 30)
		_, badge := stateOf(sc, &l)
		if strings.ReplaceAll(ln.String(), " ", "") != want || badge != "○ FREE" {
			t.Errorf("%s: %s %s", votes, badge, ln)
		}
	}
}

func TestALockIsBusyUntilAHoldLasts(t *testing.T) {
	const lastBegins = 60
	handovers := new(screen.Handovers)
	var busy []bool
	for second := range 80 {
		began := min(second-second%3, lastBegins)
		l := heldLock("lock:a")
		l.Owners[0].Token = fmt.Sprint(tuitest.TokenA, began)
		l.HeldSince = after(began)
		if second%3 == 2 && second < lastBegins {
			l = endedLock("lock:a", second)
			l.History = []inspect.Event{{Kind: inspect.Released}}
		}
		s := snapshotAt(second, l)
		handovers.Update(s.Locks, s.At)
		sc := tuitest.ContextOf(&s, 120, 36)
		sc.Handovers = handovers
		busy = append(busy, sc.ChangesHands(l))
		_, badge := stateOf(sc, l)
		if (badge == "○ FREE") != (l.State == inspect.Expired) {
			t.Errorf("at %d s, a lock that is %s is %s", second, l.State, badge)
		}
	}
	want := slices.Concat(slices.Repeat([]bool{true}, 60), slices.Repeat([]bool{false}, 10))
	if !slices.Equal(busy[10:], want) {
		t.Error(busy)
	}
}

func TestALockThatDlockRenewsIsNotMarkedLikeThatOfADeadHolder(t *testing.T) {
	for sinceRenewal, isRenewed := range map[time.Duration]bool{time.Second: true, 25 * time.Second: false} {
		l := tuitest.PlainLock("lock:a", "h", 30*time.Second-sinceRenewal)
		l.Library = dialect.Dlock
		l.HeldSince = tuitest.Ago(time.Minute)
		l.Waiters = inspect.Known(1)
		l.FullTTL = 30 * time.Second
		l.Renewals = 3
		l.RenewalPeriod = 10 * time.Second
		l.LastRenewal = tuitest.Ago(sinceRenewal)
		v := new(View)
		line := tableLines(v, show(v, snapshotAt(0, l), 120, 36))[1]
		if strings.Contains(line, "HELD renewed") != isRenewed || strings.Contains(line, "suspect") == isRenewed {
			t.Errorf("%s after a renewal: %s", sinceRenewal, line)
		}
	}
}

func TestALockThatNoPollFoundHeldNamesItsTracedHolder(t *testing.T) {
	l := endedLock("lock:a", 0)
	l.Owners = nil
	l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{
		{Addr: "10.0.0.1:4000", Start: after(-2), End: after(-2)},
		{Addr: "10.0.0.2:4000", Start: after(-1), End: after(-1)},
	}}
	v := new(View)
	line := tableLines(v, show(v, snapshotAt(0, l), 120, 36))[1]
	if !strings.Contains(line, "last: 10.0.0.2") {
		t.Error(line)
	}
}

func TestABusyLockHasOnlyTheNotesThatLast(t *testing.T) {
	suspect := &rankedCase{current: true}
	leader := new(rankedCase)
	leader.Conclusion = inspect.SeemsLeader
	for _, c := range []struct {
		want   string
		change func(*row)
	}{
		{"● HELD", func(r *row) { r.lock.Flags = []inspect.Flag{inspect.NoExpiry} }},
		{"● HELD", func(r *row) { r.whyCase = leader }},
		{"● HELD muted", func(r *row) { r.lock.Muted = true }},
		{"● HELD suspect", func(r *row) { r.whyCase = suspect }},
		{"○ FREE suspect", func(r *row) {
			r.whyCase = suspect
			r.lock.State = inspect.Expired
		}},
	} {
		r := row{lock: heldLock("lock:a")}
		r.lock.Findings = []inspect.Finding{
			{ID: evidence.FindingHot, Severity: inspect.Low},
			{ID: evidence.FindingNoExpiry, Severity: inspect.Low},
		}
		c.change(&r)
		v := new(View)
		sc := show(v, snapshotAt(0, r.lock), 80, 24)
		table, _ := v.columns(sc)
		line := table.Row(draw.NewLine(80), r).String()
		state, _, _ := strings.Cut(line, "lock:a")
		if strings.TrimSpace(state) != c.want {
			t.Errorf("want %s: %s", c.want, line)
		}
	}
}
