package judge

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

const whyInterval = 400 * time.Millisecond

func TestATokenBesideWhichOthersHoldTheLockIsOnlyALeftover(t *testing.T) {
	s := newStage(t, 3, Rules{})
	old := storedUntil("oldtoken", s.now.Add(time.Hour))
	l, _ := s.step(old, free, free)
	if l.Status().Name != StatusPartial {
		t.Fatalf("before another holder: %v", l.Status())
	}
	next := storedUntil("nexttoken", s.now.Add(time.Hour))
	s.step(old, next, next)
	s.step(old, next, next)
	for n := range 30 {
		l, _ = s.step(old, free, free)
		if l.Status().Problem() || l.Is("partial", s.now) || !l.hasFinding(evidence.FindingLeftover) {
			t.Fatalf("read %d: %v, %v", n, l.Status(), l.Findings)
		}
	}

	l, _ = s.step(has("oldtoken", 2*time.Hour), free, free)
	if l.Status().Name != StatusPartial {
		t.Errorf("after a renewal: %v", l.Status())
	}
}

func TestALeftoverThatKeepsClientsOutIsAProblem(t *testing.T) {
	for name, c := range map[string]struct {
		second says
		want   StatusName
	}{
		"beside another token": {has("stucktoken", time.Hour), StatusSplit},
		"beside a failed node": {nil, StatusUnknown},
	} {
		s := newStage(t, 3, Rules{})
		old := storedUntil("oldtoken", s.now.Add(time.Hour))
		next := has("nexttoken", time.Minute)
		s.step(old, next, next)
		s.step(old, free, free)
		s.step(old, c.second, free)
		l, _ := s.step(old, c.second, free)
		if l.Status().Name != c.want {
			t.Errorf("%s: %v", name, l.Status())
		}
	}
}

func TestALockThatHasJustWorkedLacksAQuorumOnlyAfterSeveralReads(t *testing.T) {
	a := has("firstracer", time.Hour)
	b := has("otherracer", time.Hour)
	for want, votes := range map[StatusName][]says{
		StatusSplit:   {a, b, free},
		StatusPartial: {a, free, free},
		StatusUnknown: {a, b, nil},
	} {
		s := newStage(t, 3, Rules{})
		s.interval = whyInterval
		holder := has("holdertoken", time.Hour)
		third := votes[2]
		for range 3 {
			s.after(whyInterval, holder, holder, third)
		}
		s.after(whyInterval, free, free, third)
		for n := range 3 {
			l, events := s.after(whyInterval, votes...)
			if l.Status().Problem() || slices.Contains(events, WentSplit) {
				t.Errorf("%s, read %d: %v, %v", want, n, l.Status(), events)
			}
		}
		l, events := s.after(whyInterval, votes...)
		if l.Status().Name != want || slices.Contains(events, WentSplit) != (want == StatusSplit) {
			t.Errorf("%s, the fourth read: %v, %v", want, l.Status(), events)
		}
	}
}

func TestAHoldThatOnlyAReadBetweenStepsHasSeenShowsALeftover(t *testing.T) {
	s := newStage(t, 3, Rules{})
	old := storedUntil("oldtoken", s.now.Add(time.Hour))
	s.step(old, free, free)
	next := has("nexttoken", time.Minute)
	var ballots Ballots
	for n, answer := range []says{old, next, next} {
		ballots = append(ballots, &Ballot{Node: &s.nodes[n], Answers: true, Sampled: true, Sample: answer(s.now)})
	}
	s.lock.RecordQuorum(ballots, 2)
	l, _ := s.step(old, free, free)
	if l.Status().Problem() {
		t.Errorf("%v", l.Status())
	}

	s.lock = s.lock.Clone()
	l, _ = s.step(old, free, free)
	_, err := PlanRelease(l, "oldtoken")
	if err != nil {
		t.Errorf("the leftover cannot be released: %v", err)
	}
}

func TestAFailoverExplainsOnlyATokenThatItHasLeftBehind(t *testing.T) {
	for name, c := range map[string]struct {
		failsOver, restarts string
		wasPartial, isFault bool
	}{
		"on its node":             {failsOver: "n1"},
		"on another node":         {failsOver: "n2", isFault: true},
		"beside a restart":        {failsOver: "n1", restarts: "n2", isFault: true},
		"after it lost its votes": {failsOver: "n1", wasPartial: true, isFault: true},
	} {
		s := newStage(t, 3, Rules{})
		old := storedUntil("oldtoken", s.now.Add(time.Hour))
		s.step(old, old, old)
		if c.wasPartial {
			s.step(old, free, free)
			s.after(time.Minute, old, free, free)
		}
		s.track.nodes.of(c.failsOver).report = &failoverReport{at: s.now, left: s.now}
		s.track.Away(c.restarts, s.now)
		l, _ := s.step(old, free, free)
		if (l.State == Partial) != c.isFault {
			t.Errorf("%s: %s", name, l.State)
		}
	}
}
