package poll

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// pausedWatch has read a young lock, and then nothing for long enough to call it stuck. It slept for some of that time.
func pausedWatch(slept time.Duration) *unchangedWatch {
	w := newUnchangedWatch(1)
	w.now = w.now.Add(time.Second)
	w.end = w.now.Add(24 * time.Hour)
	w.value = text("next")
	w.reply(w.keys, 0, w.end.Sub(w.now))
	w.compose()

	w.now = w.now.Add(8 * time.Hour)
	woke := w.now
	w.inspector.slept = func(from, _ time.Time) time.Duration {
		if from.Before(woke) {
			return slept
		}
		return 0
	}
	return w
}

func (w *unchangedWatch) firstLock(t *testing.T) *judge.Lock {
	t.Helper()
	return new(lock(t, w.compose().Snapshot, w.keys[0]))
}

func TestOnlyAReadAfterASleepMakesALockStuck(t *testing.T) {
	w := pausedWatch(8 * time.Hour)
	for range 3 {
		if l := w.firstLock(t); l.Has(judge.Stuck) || l.State != judge.Held {
			t.Fatalf("before a read it is %s, with the flags %v", l.State, l.Flags)
		}
		w.now = w.now.Add(time.Second)
	}
	w.reply(w.keys, 0, w.end.Sub(w.now))
	if l := w.firstLock(t); !l.Has(judge.Stuck) {
		t.Errorf("after a read it has the flags %v", l.Flags)
	}
}

func TestALockIsAssessedAsOfItsReadBeforeASleep(t *testing.T) {
	w := pausedWatch(8 * time.Hour)
	if early := w.now.Sub(w.firstLock(t).AssessedAt(w.now)); early.Round(time.Hour) != 8*time.Hour {
		t.Errorf("before a read it is assessed as of %v ago", early)
	}
	w.reply(w.keys, 0, w.end.Sub(w.now))
	if at := w.firstLock(t).AssessedAt(w.now); !at.Equal(w.now) {
		t.Errorf("after a read it is assessed as of %v ago", w.now.Sub(at))
	}
}

func TestAnOldSampleKeepsNoVerdictWithoutASleep(t *testing.T) {
	for _, correction := range []time.Duration{0, 3 * time.Second} {
		if l := pausedWatch(correction).firstLock(t); !l.Has(judge.Stuck) {
			t.Errorf("after a step of %v it has the flags %v", correction, l.Flags)
		}
	}
}

func TestANodeThatIsDownAfterASleepKeepsNoVerdict(t *testing.T) {
	w := pausedWatch(8 * time.Hour)
	w.compose()
	sendReport(w.inspection, 0, store.Report{Err: &evidence.Failure{Cause: evidence.Unreachable, Text: "connection refused"}})
	if l := w.firstLock(t); l.State != judge.Unknown {
		t.Errorf("it is %s", l.State)
	}
}
