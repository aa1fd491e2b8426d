package detailview

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/tuitest"
)

// A lock with very many holders and waiters is still drawn at once, and says
// how many there are that it does not list.
func TestVeryManyHolders(t *testing.T) {
	l := tuitest.CrowdedLock()
	snap := tuitest.Incident()
	snap.Locks = tuitest.Refs(l)
	sc := tuitest.ContextOf(&snap, 120, 36)
	var v View
	v.Open(l, tuitest.Now)
	all := strings.Join(v.content(sc, 116), "\n")
	for _, want := range []string{"worker-0 ", "and 2900 more holders", "and 4950 more"} {
		if !strings.Contains(all, want) {
			t.Errorf("%q is missing", want)
		}
	}
}

// The series shows what was known: nothing before the first sample, nothing
// while samples were missing, and between samples the time running down.
func TestSeriesOfTimeToLive(t *testing.T) {
	var v ttlHistory
	add := func(at time.Duration, left time.Duration, state inspect.State) {
		l := &inspect.Lock{State: state, Expiry: inspect.Expiry{At: tuitest.Ago(at).Add(left)}}
		if state == inspect.Expired {
			l.Expiry = inspect.Expiry{}
		}
		v.add(l, tuitest.Ago(at))
	}
	add(8*time.Second, 10*time.Second, inspect.Held)
	add(6*time.Second, 10*time.Second, inspect.Held) // renewed
	add(2*time.Second, 0, inspect.Expired)
	got := v.series(draw.Window{From: tuitest.Ago(10 * time.Second), To: tuitest.Now, Cells: 10}, 2*time.Second)
	var words []string
	for _, x := range got {
		if math.IsNaN(x) {
			words = append(words, "-")
		} else {
			words = append(words, fmt.Sprintf("%.1f", x))
		}
	}
	if s := strings.Join(words, " "); s != "- - 9.5 8.5 9.5 8.5 - - 0.0 0.0" {
		t.Error(s)
	}
}

func TestSamplesOfTimeToLiveAreBounded(t *testing.T) {
	var v ttlHistory
	l := &inspect.Lock{State: inspect.Held}
	for i := range 5 * maxTTLSamples {
		v.add(l, tuitest.Now.Add(time.Duration(i)*time.Second))
	}
	if len(v.samples) > maxTTLSamples || !v.samples[len(v.samples)-1].at.Equal(tuitest.Now.Add(time.Duration(5*maxTTLSamples-1)*time.Second)) {
		t.Errorf("%d samples", len(v.samples))
	}
}

func TestReleaseIsShownNodeByNode(t *testing.T) {
	steps := []inspect.Step{
		{Node: "n1", Send: true, Command: "A"}, {Node: "n2", Why: "key not found"}, {Node: "n3", Send: true, Command: "A"},
		{Node: "n3", Send: true, Command: "B"}, {Node: "n4", Why: "key not found"},
	}
	var got []string
	for _, g := range words.Steps(&inspect.Plan{Steps: steps}) {
		got = append(got, strings.Join(g.Nodes, "+")+" "+g.Command+string(g.LeftAlone))
	}
	if want := []string{"n1+n3 A", "n3 B", "n2+n4 skipped, key not found"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	snap := tuitest.Incident()
	sc := tuitest.ContextOf(&snap, 120, 36)
	held := snap.Locks[8]
	all := strings.Join(releaseLines(sc, held, 116), "\n")
	for _, want := range []string{"n1, n2, n4 and n5:", "EVAL", "n3: skipped, timed out", "WARNING"} {
		if !strings.Contains(all, want) {
			t.Errorf("%q is missing:\n%s", want, all)
		}
	}
	nobody := tuitest.LockOf("k", "hhh", inspect.Held, time.Second)
	nobody.Owners = nil
	tuitest.LineWith(t, releaseLines(sc, &nobody, 116), "dlock cannot release this safely")
}

// Where no node that answers has the lock, no client claims it.
func TestLastOwnerSeenClaimsNothing(t *testing.T) {
	l := tuitest.LockOf("k", "uuuff", inspect.Unknown, 9*time.Second)
	l.Owners = []inspect.Owner{{Token: tuitest.TokenA, Name: "worker-7f9c:4411", Count: 1}}
	snap := tuitest.Incident()
	var v View
	v.Open(l, tuitest.Now)
	tuitest.LineWith(t, v.content(tuitest.ContextOf(&snap, 120, 36), 116), "HOLDER    last: worker-7f9c:4411")
}

// A node that came back empty has not released the lock.
func TestOneNodeDoesNotTellOfARelease(t *testing.T) {
	l := tuitest.LockOf("k", "hhf", inspect.Held, 9*time.Second)
	l.Copies[2].Change, l.Copies[2].ChangedAt = inspect.Released, tuitest.Ago(time.Second)
	snap := tuitest.Incident()
	message := strings.Join(copiesTable(tuitest.ContextOf(&snap, 120, 36), &l, 116), "\n")
	if !strings.Contains(message, " gone") || strings.Contains(message, "released") {
		t.Error(message)
	}
}

func detailsOf(l *inspect.Lock) string {
	snap := tuitest.Incident()
	snap.Locks = []*inspect.Lock{l}
	var v View
	v.Open(*l, tuitest.Now)
	return strings.Join(v.content(tuitest.ContextOf(&snap, 80, 24), 76), "\n")
}

func TestALockWithATTLIsNotSaidToHaveNone(t *testing.T) {
	l := tuitest.PlainLock("lock:a", "h", time.Minute)
	l.Habits.Endless = true
	if all := detailsOf(l); strings.Contains(all, "no TTL") || strings.Contains(all, "valid for") {
		t.Error(all)
	}
	l.Expiry, l.Copies[0].Expiry = inspect.Expiry{Never: true}, inspect.Expiry{Never: true}
	if all := detailsOf(l); !strings.Contains(all, "sets no TTL") || !strings.Contains(all, " none") {
		t.Error(all)
	}
}

func TestTheErrorOfANodeIsNotTruncated(t *testing.T) {
	l := tuitest.LockOf("k", "hhu", inspect.Held, 9*time.Second)
	c := &l.Copies[2]
	c.Change, c.ChangedAt, c.Error = inspect.Taken, tuitest.Ago(time.Second), "dial tcp 10.0.0.3:6379: connection refused"
	if all := detailsOf(&l); !strings.Contains(all, c.Error) {
		t.Error(all)
	}
}

func TestAPlainLockHasItsTokenOnceAndNoGuesses(t *testing.T) {
	l := tuitest.PlainLock("lock:a", "h", time.Minute)
	l.Library = dialect.Unknown
	l.Idle = inspect.Known(time.Second)
	all := detailsOf(l)
	if !strings.Contains(all, "HOLDER    token "+l.Owners[0].Token) {
		t.Errorf("the holder does not go by its token:\n%s", all)
	}
	for _, label := range []string{"TOKEN", "ACCESSED", "LIBRARY"} {
		if strings.Contains(all, label) {
			t.Errorf("%s is shown:\n%s", label, all)
		}
	}
}

func TestTheFirstPageHasAllFiveNodes(t *testing.T) {
	snap := tuitest.Incident()
	for _, l := range snap.Locks {
		var v View
		v.Open(*l, tuitest.Now)
		page := v.Render(tuitest.ContextOf(&snap, 80, 24))
		for _, n := range snap.Target.Nodes {
			tuitest.LineWith(t, page, n.Addr)
		}
	}
}

func TestALockThatWasNeverHeldHasNoLanes(t *testing.T) {
	l := tuitest.LockOf("k", "hhoof", inspect.Split, time.Minute)
	l.HeldSince = time.Time{}
	l.History = nil
	all := detailsOf(&l)
	if strings.Contains(all, "not observed") {
		t.Error(all)
	}
}

func TestTheDetailsCallAValueWhatThePanelDoes(t *testing.T) {
	for value, want := range map[string]string{
		"t-1":              `value "t-1"`,
		"locked":           `value "locked"`,
		tuitest.PlainToken: "token " + tuitest.PlainToken,
	} {
		l := tuitest.PlainLock("lock:a", "hhhhh", time.Minute)
		l.Owners[0].Token = value
		for i := range l.Copies {
			l.Copies[i].Token = value
		}
		snap := tuitest.Fresh(5)
		var v View
		v.Open(*l, tuitest.Now)
		lines := v.content(tuitest.ContextOf(&snap, 120, 36), 116)
		tuitest.LineWith(t, lines, "HOLDER    "+want)
		tuitest.LineWith(t, lines, "only if the "+strings.Fields(want)[0]+" matches")
	}
}

func TestTheDetailsDoNotDenyEarlierWaiters(t *testing.T) {
	for failed, want := range map[int]string{0: "none seen in 3m", 200: "none at present"} {
		l := tuitest.PlainLock("lock:a", "hhhhh", time.Minute).WithTraceResult(inspect.TraceResult{
			At: tuitest.Now, For: 3 * time.Minute, Continuous: true, Acquisitions: 200, FailedAttempts: failed,
		})
		snap := tuitest.Fresh(5, *l)
		snap.At = tuitest.Now
		var v View
		v.Open(*l, tuitest.Now)
		tuitest.LineWith(t, v.content(tuitest.ContextOf(&snap, 120, 36), 116), "WAITERS   "+want)
	}
}

func TestAnOldTraceSaysNothingAboutPresentWaiters(t *testing.T) {
	l := tuitest.PlainLock("lock:a", "hhhhh", time.Minute).WithTraceResult(inspect.TraceResult{
		At: tuitest.Ago(15 * time.Second), For: time.Minute, Acquisitions: 200, FailedAttempts: 200,
	})
	snap := tuitest.Fresh(5, *l)
	snap.At = tuitest.Now
	var v View
	v.Open(*l, tuitest.Now)
	tuitest.LineWith(t, v.content(tuitest.ContextOf(&snap, 120, 36), 116), "WAITERS   none at the end of the trace")
}

func TestALockThatIsNotListedIsFreeOnlyWithAQuorum(t *testing.T) {
	for up, want := range map[int]string{3: "FREE", 2: "UNKNOWN"} {
		s := tuitest.Fresh(up)
		var v View
		l := tuitest.LockOf("lock:a", "fffff", inspect.Expired, 0)
		l.History = []inspect.Event{{At: l.GoneAt, Kind: inspect.Released}}
		v.Open(l, tuitest.Now)
		v.SetData(&s, tuitest.Now)
		state := tuitest.LineWith(t, v.content(tuitest.ContextOf(&s, 120, 36), 116), "STATE")
		if !strings.Contains(state, want) {
			t.Errorf("%d nodes up: %s", up, state)
		}
	}
}

func TestTheActionOfAHealthyLockIsToRestoreTheNodes(t *testing.T) {
	for answers, want := range map[string]string{"hhhhh": "No action", "hhhhu": "Restore n5", "hhhuu": "Restore n4 and n5"} {
		for _, waiters := range []inspect.Maybe[int]{{}, inspect.Known(0)} {
			l := tuitest.PlainLock("lock:a", answers, time.Minute)
			l.Waiters = waiters
			s := tuitest.Fresh(strings.Count(answers, "h"), *l)
			var v View
			v.Open(*l, tuitest.Now)
			action := tuitest.LineWith(t, v.content(tuitest.ContextOf(&s, 120, 36), 116), "ACTION")
			if !strings.Contains(action, want) {
				t.Errorf("%s: %s", answers, action)
			}
		}
	}
}
