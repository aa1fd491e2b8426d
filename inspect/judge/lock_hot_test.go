package judge

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// caughtMidway is what five nodes store while the n-th holder of a hot lock acquires or releases it.
func caughtMidway(n int) []says {
	a, b := has(fmt.Sprint("token-a", n), 10*time.Second), has(fmt.Sprint("token-b", n), 10*time.Second)
	return [][]says{all(5, a), {a, a, b, b, free}, {a, a, a, free, free}, {a, free, free, free, free}, {a, a, a, b, b}, all(5, free), {a, a, b, b, nil}}[n%7]
}

func hotStage(t *testing.T) *stage {
	s := newStage(t, 5, Rules{})
	var l Lock
	for n := range hotAfter + 1 {
		l, _ = s.step(caughtMidway(7 * n)...)
	}
	if last := l.History; !l.Hot() || !s.track.eventLog.events[hotAfter-1].Hot() {
		t.Fatalf("not hot: %+v, %+v", l.Findings, last)
	}
	return s
}

func TestHotLockRaisesNoAlarmAndNoEvents(t *testing.T) {
	s := hotStage(t)
	for n := 100; n < 130; n++ {
		l, events := s.step(caughtMidway(n)...)
		alarm := l.Is("split", s.now) || l.Is("partial", s.now) || l.Is("unknown", s.now) || l.Trouble() < TroubleNone
		if !l.Hot() || alarm || len(l.Flags)+len(events) > 0 || len(l.Findings) != 1 || l.Stats != nil {
			t.Fatalf("read %d: %s %v, findings %v, events %v, stats %v", n, l.State, l.Flags, l.Findings, events, l.Stats)
		}
	}
}

func TestHotLockAlarmsWhenTokensPersist(t *testing.T) {
	for word, c := range map[string]struct {
		answers func(a, b says) []says
		events  []EventKind
	}{
		"split":    {func(a, b says) []says { return []says{a, a, b, b, free} }, []EventKind{WentSplit}},
		"partial":  {func(a, _ says) []says { return []says{a, a, free, free, free} }, nil},
		"degraded": {func(a, _ says) []says { return []says{a, a, a, free, free} }, []EventKind{Taken}},
		"leftover": {func(a, b says) []says { return []says{a, a, a, a, b} }, []EventKind{Taken}},
	} {
		s := hotStage(t)
		if l, _ := s.step(c.answers(has("aaaa", 9*time.Second), has("bbbb", 9*time.Second))...); l.Is(word, s.now) {
			t.Errorf("%s after one read", word)
		}
		l, events := s.step(c.answers(has("aaaa", 8*time.Second), has("bbbb", 8*time.Second))...)
		if word == "degraded" { // a short hold is not flagged
			l, _ = s.after(shortHold, c.answers(has("aaaa", time.Minute), nil)...)
		}
		if !l.Is(word, s.now) || l.Hot() || !slices.Equal(events, c.events) {
			t.Errorf("%s after two reads: %s %v, hot %v, events %v", word, l.State, l.Flags, l.Hot(), events)
		}
	}
}

// reread is a step after interval in which the same answers were read twice, 100 ms apart.
func (s *stage) reread(interval time.Duration, answers ...says) Lock {
	read := func() Ballots {
		ballots := make(Ballots, len(s.nodes))
		for n := range ballots {
			ballots[n] = &Ballot{Node: &s.nodes[n], Answers: true, Sampled: true, Sample: answers[n](s.now)}
		}
		return ballots
	}
	s.now = s.now.Add(interval)
	s.lock.Recheck(read(), len(s.nodes)/2+1)
	s.now = s.now.Add(100 * time.Millisecond)
	s.track.Begin(s.now, interval)
	defer s.track.End()
	return *s.track.Step(s.lock, ID{Key: "lock:x"}, read()).Lock
}

func TestFailedAcquisitionsThatOutlastTheReread(t *testing.T) {
	for _, word := range []string{"split", "partial"} {
		race := func(n int) []says {
			a, b := has(fmt.Sprint("token-a", n), time.Hour), says(free)
			if word == "split" {
				b = has(fmt.Sprint("token-b", n), time.Hour)
			}
			return []says{a, a, b, b, free}
		}
		// The last race is never undone.
		for last := 1; last <= 2*hotAfter; last++ {
			s := newStage(t, 5, Rules{})
			if l := s.reread(time.Second, race(0)...); !l.Is(word, s.now) {
				t.Errorf("%s is not reported at the first refresh", word)
			}
			for n := 1; n <= last; n++ {
				if l := s.reread(time.Second, race(n)...); l.Is(word, s.now) || !l.Hot() {
					t.Errorf("%s, race %d: %s, hot %v", word, n, l.State, l.Hot())
				}
			}
			for range 3 {
				if l := s.reread(time.Second, race(last)...); !l.Is(word, s.now) {
					t.Errorf("a lasting %s is hidden after %d races", word, last)
				}
			}
		}
		s := newStage(t, 5, Rules{})
		for n := range 2 * hotAfter {
			if l := s.reread(time.Minute, race(n)...); !l.Is(word, s.now) {
				t.Errorf("%s waits for a refresh that is a minute away", word)
			}
		}
	}
}

func TestHotLockDoesNotHideFailedNodes(t *testing.T) {
	s := hotStage(t)
	a, b := has("aaaa", 9*time.Second), has("bbbb", 9*time.Second)
	if l, _ := s.step(a, a, a, nil, nil); !l.Has(Degraded) {
		t.Errorf("two nodes down: %v", l.Flags)
	}
	if l, _ := s.step(b, b, nil, nil, nil); !l.Is("unknown", s.now) {
		t.Errorf("three nodes down: %s, hot %v", l.State, l.Hot())
	}
}

func TestRetaken(t *testing.T) {
	const s, ms = time.Second, time.Millisecond
	a := func(left time.Duration) says { return has(secondToken, left) }
	one := func(left time.Duration) says { return has("1", left) }
	b := has("bbbb", 10*s)
	for name, c := range map[string]struct {
		reads []says
		want  bool
	}{
		"expired and taken between two reads": {[]says{a(3400 * ms), a(2400 * ms), a(1400 * ms), a(400 * ms), b}, true},
		"expired, free, then taken":           {[]says{a(2400 * ms), a(1400 * ms), a(400 * ms), free, free, b}, true},
		"released with time left":             {[]says{a(4 * s), a(3 * s), a(2 * s), b}, false},
		"released, free, then taken":          {[]says{a(4 * s), a(3 * s), free, free, free, b}, false},
		"a TTL shorter than the interval":     {[]says{free, a(900 * ms), b}, false},
		"half of its TTL was not seen":        {[]says{free, a(1900 * ms), a(900 * ms), b}, false},
		"a constant value without history":    {[]says{one(2400 * ms), one(1400 * ms), one(400 * ms), free, one(10 * s)}, false},
		"recreated with its unique token": {[]says{
			has(firstToken, 2400*ms), has(firstToken, 1400*ms), has(firstToken, 400*ms), free, has(firstToken, 10*s),
		}, false},
		"taken minutes later": {slices.Concat([]says{a(2400 * ms), a(1400 * ms), a(400 * ms)}, all(90, free), []says{b}), false},
	} {
		st := newStage(t, 1, Rules{Memory: &fakeMemory{groups: Groups{{Pattern: "lock:x", Endings: Endings{Released: 1}}}}})
		var l Lock
		for _, read := range c.reads {
			l, _ = st.step(read)
		}
		events := st.track.eventLog.events
		if last := events[len(events)-1]; l.Retaken() != c.want || last.Retaken() != c.want || c.want != strings.Contains(last.Text, "may still be working") {
			t.Errorf("%s: findings %v, event %+v", name, l.Findings, last)
		}
		l, _ = st.after(retakenFor, b)
		if l.Retaken() {
			t.Errorf("%s: the finding stays", name)
		}
	}
}

func TestOneReadOfEachNodeConfirmsNoToken(t *testing.T) {
	s := newStage(t, 3, Rules{})
	a := has("aaaa", time.Minute)
	var ballots Ballots
	for n, answer := range []says{a, a, free} {
		readAt := s.now.Add(time.Duration(n) * confirmedAfter)
		ballots = append(ballots, &Ballot{Node: &s.nodes[n], Answers: true, Sampled: true, Sample: answer(readAt)})
	}
	for range 2 {
		if !s.lock.RecordTokens(ballots, 2) {
			t.Fatal("the token is confirmed without a second read")
		}
	}
	ballots[0].Sample = a(s.now.Add(confirmedAfter))
	if s.lock.RecordTokens(ballots, 2) {
		t.Error("a second read has not confirmed the token")
	}
}
