package judge

import (
	"testing"
	"time"
	"unsafe"

	"dlock/inspect/evidence"
)

// Callers change copies of a snapshot's locks, as for a mute or a trace.
func TestACopyOfASettledLockGetsItsOwnStatus(t *testing.T) {
	l := &Lock{State: Held, Flags: []Flag{Degraded}, Copies: []Copy{{Answer: AnswerHeld}, {Answer: AnswerFree}}}
	Settle([]*Lock{l})
	changed := *l
	changed.State = Split
	if l.Status().Name != StatusDegraded || l.HoldStatus().Name != StatusHeld || l.CopyVerdict() != CopiesDegraded {
		t.Errorf("the lock is %s, and its hold %s", l.Status(), l.HoldStatus())
	}
	if changed.Status().Name != StatusSplit || changed.CopyVerdict() != CopiesSplit {
		t.Errorf("its copy is %s", changed.Status())
	}
}

func TestStoredFindingsKeepTheVerdictThatTheirTimeStoodFor(t *testing.T) {
	at := time.Unix(1000, 0)
	for id, want := range map[string]Finding{
		evidence.FindingPartial:  {Stray: true},
		evidence.FindingLeftover: {Stray: true},
		evidence.FindingDegraded: {Excused: true},
		evidence.FindingConvoy:   {},
	} {
		dated := Finding{ID: id, At: evidence.MomentOf(at)}.Recovered(at)
		undated := Finding{ID: id}.Recovered(at)
		if dated.Stray != want.Stray || dated.Excused != want.Excused || undated.Stray || undated.Excused {
			t.Errorf("%s is %+v with a time, and %+v without", id, dated, undated)
		}
	}
}

func TestEachStatusIsFoundByItsName(t *testing.T) {
	for _, s := range Statuses() {
		got := StatusNamed(s.String())
		if got != s {
			t.Errorf("%s is read as %+v", s, got)
		}
	}
}

// Go adds a header of 8 bytes, and its next size class after 768 bytes is 896.
func TestALockStaysInItsSizeClass(t *testing.T) {
	size := unsafe.Sizeof(Lock{})
	if size > 760 {
		t.Errorf("a lock has %d bytes, which costs 13 MB more for 100,000 locks", size)
	}
}
