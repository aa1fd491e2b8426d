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
