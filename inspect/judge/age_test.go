package judge

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestWhatWasSeenGoesBeforeATimeInTheValue(t *testing.T) {
	for _, pause := range []time.Duration{time.Second, time.Minute} {
		s := newStage(t, 1, Rules{})
		old := hasForever(fmt.Sprint("ana::", s.now.Add(-time.Hour).Unix()))
		if l, _ := s.step(old); !l.Has(Stuck) {
			t.Errorf("at first it is held since %v", l.HeldSince)
		}
		s.step(free)
		if l, _ := s.after(pause, old); l.Has(Stuck) {
			t.Errorf("taken again after %v, it is held since %v", pause, l.HeldSince)
		}
	}
}

func TestOurFastClockMakesNoLockOld(t *testing.T) {
	s := newStage(t, 1, Rules{})
	s.nodes[0].ClockOffset = evidence.Known(-time.Hour)
	if l, _ := s.step(hasForever(fmt.Sprint("ana::", s.now.Add(-time.Hour).Unix()))); l.Has(Stuck) {
		t.Errorf("held since %v", l.HeldSince)
	}
}

func TestAgeOfANonUniqueValueNeedsAnUnbrokenCopy(t *testing.T) {
	const token = "acc070dc-bafa-4fb4-9444-7be2c0a1d53c"
	one, hour, same := hasForever("1"), has("1", time.Hour), has("1", time.Hour-2*time.Second)
	for name, c := range map[string]struct {
		before    says
		after     []says
		restarted int // nodes
		continues bool
	}{
		"no TTL":                       {one, all(1, one), 0, true},
		"no TTL, restart":              {one, all(1, one), 1, false},
		"no TTL, a minority restarts":  {one, all(3, one), 1, true},
		"no TTL, a majority restarts":  {one, all(3, one), 2, false},
		"same expiry, restart":         {hour, all(1, same), 1, true},
		"earlier expiry":               {hour, all(1, has("1", time.Minute)), 0, false},
		"earlier expiry, restart":      {hour, all(1, has("1", time.Minute)), 1, false},
		"earlier expiry on a minority": {hour, []says{has("1", time.Minute), same, same}, 0, true},
		"TTL added":                    {one, all(1, hour), 0, false},
		"TTL removed":                  {hour, all(1, one), 0, false},
		"unique token, restart":        {hasForever(token), all(1, hasForever(token)), 1, true},
	} {
		t.Run(name, func(t *testing.T) {
			n := len(c.after)
			s := newStage(t, n, Rules{})
			s.step(all(n, free)...)
			taken, _ := s.step(all(n, c.before)...)
			for _, node := range s.nodes[:c.restarted] {
				s.track.Away(node.Name, s.now.Add(time.Second))
			}
			s.after(2*time.Second, c.after...)
			want := taken.HeldSince
			if !c.continues {
				want = s.now
			}
			if l, _ := s.after(time.Millisecond, c.after...); !l.HeldSince.Equal(want) || l.HeldIsMinimum == c.continues {
				t.Errorf("held for %v (minimum: %t), want %v", s.now.Sub(l.HeldSince), l.HeldIsMinimum, s.now.Sub(want))
			}
		})
	}
}

func TestCachedAgeOfANonUniqueValueEndsAtARestart(t *testing.T) {
	for name, c := range map[string]struct {
		answer    says
		uptime    time.Duration
		continues bool
	}{
		"started before": {hasForever("1"), 2 * time.Hour, true},
		"restarted":      {hasForever("1"), time.Minute, false},
		"same expiry":    {has("1", time.Hour), time.Minute, true},
		"unique token":   {hasForever("acc070dc-bafa-4fb4-9444-7be2c0a1d53c"), time.Minute, true},
	} {
		s := newStage(t, 1, Rules{})
		seen := s.now.Add(-time.Hour)
		s.track.Memory = &fakeMemory{own: seen, word: seen}
		s.track.Away("n1", s.now.Add(-c.uptime))
		if l, _ := s.step(c.answer); l.HeldSince.Equal(seen) != c.continues {
			t.Errorf("%s: held since %v", name, l.HeldSince)
		}
	}
}

func TestALeftoverLendsNoAgeToTheNextHoldOfItsValue(t *testing.T) {
	s, one := newStage(t, 3, Rules{}), hasForever("1")
	s.step(one, one, one)
	s.after(time.Minute, one, free, free)
	s.step(one, one, one)
	if l, _ := s.step(one, one, one); s.now.Sub(l.HeldSince) != time.Second {
		t.Errorf("held for %v", s.now.Sub(l.HeldSince))
	}
}

func TestOnlyANewSampleResetsAnAge(t *testing.T) {
	one := hasForever("1")
	s := newStage(t, 1, Rules{})
	s.step(free)
	taken, _ := s.step(one)
	s.track.Away("n1", s.now.Add(time.Millisecond))
	read := s.last[0].Value
	if l, _ := s.step(func(time.Time) evidence.Sample { return read }); !l.HeldSince.Equal(taken.HeldSince) {
		t.Errorf("held since %v, want %v", l.HeldSince, taken.HeldSince)
	}
}
