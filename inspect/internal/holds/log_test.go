package holds

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dlock/inspect/timeorder"
)

const loggedKey = "lock:job:1"

// testLog adds holds in the notation of notation_test.go to a log.
type testLog struct {
	Log
	t     *testing.T
	trace *Trace
}

func newTestLog(t *testing.T) *testLog {
	l := &testLog{t: t}
	l.trace = l.NewTrace()
	return l
}

func (l *testLog) polled(series string) {
	for _, s := range parseSeries(l.t, series) {
		l.Polled(loggedKey, s.Hold, s.End, time.Second)
	}
}

func (l *testLog) traced(series string) (last *Record) {
	for _, s := range parseSeries(l.t, series) {
		last = l.trace.Observe(loggedKey, nil, s.Hold, timeorder.Later(s.Start, s.End))
	}
	return last
}

func (l *testLog) wantHistory(name, want string) {
	l.t.Helper()
	if got := formatSeries(l.History(loggedKey)...); got != want {
		l.t.Errorf("%s:\n got %s\nwant %s", name, got, want)
	}
}

func TestTheLogCountsAHoldOnceInEitherOrder(t *testing.T) {
	for name, c := range map[string]struct{ traced, polled, want string }{
		"one hold":            {"A 0..5 released @a:1", "A ~0.5..5.5 released", "A 0..5 released @a:1"},
		"a late poll":         {"A 0..0.25 released", "A ~0.5..1.5 released", "A 0..0.25 released"},
		"two tokens":          {"A 0..5 released", "B ~4..6 released", "A 0..5 released, B ~4..6 released"},
		"one value, later":    {"1 0..2 released", "1 ~4..6 released", "1 0..2 released, 1 ~4..6 released"},
		"an unknown token":    {"? 0..5 released", "A ~0.5..5.5 released", "A 0..5 released"},
		"no token or overlap": {"? 0..5 released", "A ~5.25..6 released", "? 0..5 released, A ~5.25..6 released"},
		"two traced holds":    {"1 0..2 released, 1 2.25..3 released", "", "1 0..2 released, 1 2.25..3 released"},
		"two polled holds":    {"", "1 ~0..2 released, 1 ~2.25..3 released", "1 ~0..2 released, 1 ~2.25..3 released"},
	} {
		tracedFirst, polledFirst := newTestLog(t), newTestLog(t)
		tracedFirst.traced(c.traced)
		tracedFirst.polled(c.polled)
		polledFirst.polled(c.polled)
		polledFirst.traced(c.traced)
		for _, l := range []*testLog{tracedFirst, polledFirst} {
			l.wantHistory(name, c.want)
			if got, want := l.Group(loggedKey).Released, len(parseSeries(t, c.want)); got != int64(want) {
				t.Errorf("%s: %d releases, want %d", name, got, want)
			}
		}
	}
}

func TestAPolledHoldCompletesTheTracedOneThatItOverlapsMost(t *testing.T) {
	l := newTestLog(t)
	l.traced("1 0..2 unknown, 1 2.5..6 unknown, 1 6.25..9 unknown")
	l.polled("1 ~1.5..6.5 expired")
	l.wantHistory("the second", "1 0..2 unknown, 1 2.5..6.5 expired, 1 6.25..9 unknown")
}

func TestAnotherNodeContinuesARunningHold(t *testing.T) {
	l := newTestLog(t)
	traces, records := []*Trace{l.trace, l.NewTrace()}, make([]*Record, 2)
	for i, step := range []struct {
		hold         string
		refused, all int
	}{{"A 0..", 5, 5}, {"A ~1..", 2, 7}, {"A 0..", 6, 8}, {"A ~1..", 4, 10}} {
		h := parseHold(t, step.hold)
		h.Refused = Attempts{Count: step.refused, Last: second(float64(i))}
		records[i%2] = traces[i%2].Observe(loggedKey, records[i%2], h, h.Refused.Last)
		got, _, _ := l.Traced(loggedKey)
		if got.Refused.Count != step.all || !got.Refused.Last.Equal(h.Refused.Last) {
			t.Errorf("step %d: %+v", i, got.Refused)
		}
	}
	traces[1].Observe(loggedKey, records[1], parseHold(t, "A ~1..5 released"), second(5))
	l.wantHistory("the other node saw the release", "A 0..5 released")
}

func TestANodeThatLostItsCopyDoesNotEndAHold(t *testing.T) {
	l := newTestLog(t)
	first, otherNode := l.traced("A 0.."), l.NewTrace()
	copyOnOtherNode := otherNode.Observe(loggedKey, nil, parseHold(t, "A 0..1 lost"), second(1))
	otherNode.Retract(loggedKey, copyOnOtherNode)
	l.wantHistory("another node lost its copy", "A 0..")
	l.trace.Observe(loggedKey, first, parseHold(t, "A 0..5 released"), second(5))
	l.wantHistory("the first node saw the release", "A 0..5 released")
}

func TestATraceRetractsOnlyWhatPollingHasNotSeen(t *testing.T) {
	l := newTestLog(t)
	seen, failed := l.traced("A 0.."), l.traced("B 1..")
	l.polled("A ~0.5..3 released")
	l.trace.Retract(loggedKey, seen)
	l.trace.Retract(loggedKey, failed)
	l.trace.Retract("unknown", failed)
	l.wantHistory("B failed", "A 0..3 released")
}

func TestTheLogKeepsTheLatestHoldsOfTheLatestKeys(t *testing.T) {
	l := newTestLog(t)
	running := l.traced("A -2..")
	ended := l.traced("B -1..0 released")
	for i := range 2 * MaxHistory {
		l.polled(fmt.Sprintf("T%d %d..%d released", i, i, i+1))
	}
	if all := l.History(loggedKey); len(all) != MaxHistory || all[0].TokenHash != fmt.Sprint("T", MaxHistory) {
		t.Errorf("kept %s", formatSeries(all...))
	}
	for i := range 2 * maxKeys {
		l.trace.Contended(fmt.Sprint("other:", i), Contention{})
	}
	if keys := l.Keys(); len(keys) > 2*maxKeys || slices.Contains(keys, loggedKey) {
		t.Errorf("kept %d keys", len(keys))
	}
	l.trace.Observe(loggedKey, ended, parseHold(t, "B -1..0 released late=1"), start)
	l.trace.Observe(loggedKey, running, parseHold(t, "A -2.."), start)
	l.trace.Observe(loggedKey, running, parseHold(t, "A -2.."), start)
	l.wantHistory("only a running hold returns to a dropped key", "A -2..")
}

func TestAForcedReleaseIsNoReleaseOfTheGroup(t *testing.T) {
	for name, c := range map[string]struct {
		before, after string // polled
		released      int64
	}{
		"polling sees the end later":       {after: "A ~0..100.5 released"},
		"polling saw the end first":        {before: "A ~0..99 released"},
		"another token ended meanwhile":    {before: "B ~0..99 released", released: 1},
		"the token was released long ago":  {before: "A ~0..10 released", released: 1},
		"the token had an unknown end too": {before: "A ~0..90 unknown", after: "A ~95..100.5 released"},
	} {
		l := newTestLog(t)
		l.polled(c.before)
		l.Force(loggedKey, "A", second(100))
		l.polled(c.after)
		if got := l.Group(loggedKey).Released; got != c.released {
			t.Errorf("%s: %d releases, want %d", name, got, c.released)
		}
	}
}

func TestALossBelongsToTheHoldThatWasStoredWhenTheTraceBroke(t *testing.T) {
	const lost = "1 ~0.5..11 lost"
	for name, c := range map[string]struct{ traced, polled, want string }{
		"a running hold":           {"1 0..8 released, 1 9..", lost, "1 0..8 released, 1 9..11 lost"},
		"one cut off by the gap":   {"1 0..8 released, 1 9..10 unknown", lost, "1 0..8 released, 1 9..11 lost"},
		"one that ended earlier":   {"1 0..8 released, 1 9..9.5 unknown", lost, "1 0..8 released, 1 9..9.5 unknown"},
		"one that was released":    {"1 0..8 released, 1 9..10 released", lost, "1 0..8 released, 1 9..10 released"},
		"one after the restart":    {"1 0..8 released, 1 12..", lost, "1 0..8 released, 1 12.."},
		"one before the release":   {"A -5.., 1 0..8 released", lost, "A -5.., 1 0..8 released"},
		"only polling saw it":      {"A 9..", lost, "1 ~0.5..11 lost, A 9.."},
		"polling saw no loss":      {"1 0..8 released, 1 9..", "1 ~0.5..8.5 released", "1 0..8 released, 1 9.."},
		"the trace saw no release": {"1 0..8 unknown, 1 9..", lost, "1 0..11 lost, 1 9.."},
	} {
		l := newTestLog(t)
		l.traced(c.traced)
		l.trace.Interrupted(second(10))
		l.polled(c.polled)
		l.wantHistory(name, c.want)
	}
}

func TestOnlyATracedHoldThatLastsIsRunning(t *testing.T) {
	l := newTestLog(t)
	l.traced("A 0.., B 3..4 released")
	l.Force(loggedKey, "C", second(5))
	if h, found, _ := l.Traced(loggedKey); !found || h.TokenHash != "A" {
		t.Errorf("found %t: %s", found, formatSeries(h))
	}
}

func TestAttemptsOfEarlierHoldsAreNotCounted(t *testing.T) {
	for series, want := range map[string]int{
		"A 0..2 unknown, A ~5..":  2,
		"A 0..2 released, A 5..":  1,
		"B 0..2 unknown, A ~5..":  1,
		"1 0..2 unknown, 1 ~5.. ": 1,
	} {
		l := newTestLog(t)
		for _, s := range parseSeries(t, series) {
			s.Refused.Add(s.Start, 0)
			l.trace.Observe(loggedKey, nil, s.Hold, s.Start)
		}
		if h, _, _ := l.Traced(loggedKey); h.Refused.Count != want {
			t.Errorf("%s: %d attempts, want %d", series, h.Refused.Count, want)
		}
	}
}

func TestWhichObservationsCallForANewVerdict(t *testing.T) {
	for name, c := range map[string]struct {
		Hold
		changed bool
	}{
		"an acquisition":            {Hold{}, false},
		"a refused attempt":         {Hold{Refused: Attempts{Count: 1}}, true},
		"a closed connection":       {Hold{Connection: Closed}, true},
		"attempts in an ended hold": {Hold{Refused: Attempts{Count: 1}, Ending: Released}, false},
	} {
		l := newTestLog(t)
		l.trace.Observe(loggedKey, nil, c.Hold, start)
		if keys, _ := l.Changes(); slices.Contains(keys, loggedKey) != c.changed {
			t.Errorf("%s: changed keys %q", name, keys)
		}
	}
}

func TestAGroupIsUsedAsALockOnceItIsPublished(t *testing.T) {
	var l Log
	l.Groups(start)
	l.AddSign("billing:1", UsedAsLock, start)
	l.Groups(start)
	if same, other := l.UsedAsLock("billing:2"), l.UsedAsLock("billing:plans"); !same || other {
		t.Errorf("a key of its group: %t, of another: %t", same, other)
	}
}

func TestOnlyACommandRemovesAToken(t *testing.T) {
	for series, want := range map[string]bool{
		"A 0..5 released": true,
		"A 0..6 deleted":  true,
		"A 0..5 expired":  false,
		"B 0..5 released": false,
		"A 0..4 released": false,
		"A 0..7 released": false,
		"":                false,
	} {
		l := newTestLog(t)
		l.traced(series)
		if series != "" {
			l.polled("C ~-9..-8 released")
		}
		if got := l.RemovedBetween(loggedKey, "A", second(4), second(6)); got != want {
			t.Errorf("%q: removed between 4 and 6 is %t", series, got)
		}
	}
}

func TestWhenAHoldThatTheTraceHasNotRecordedHadNotBegun(t *testing.T) {
	l := newTestLog(t)
	l.polled("P ~-9..9 released")
	l.traced("A 0..2 released, B 3..4 expired")
	l.trace.Offered(loggedKey, "C", second(5))
	for token, want := range map[string]time.Time{"C": second(5), "D": second(2)} {
		if got := l.NotBefore(loggedKey, func() string { return token }); !got.Equal(want) {
			t.Errorf("%s: not before second %v", token, got.Sub(start).Seconds())
		}
	}
}
