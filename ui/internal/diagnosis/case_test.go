package diagnosis

import (
	"cmp"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestACauseBelongsToTheStatus(t *testing.T) {
	for _, c := range []struct {
		status        inspect.StatusName
		finding, want string
	}{
		{inspect.StatusTwoHolders, evidence.FindingRetaken, evidence.FindingRetaken},
		{inspect.StatusTwoHolders, evidence.FindingOverrun, evidence.FindingOverrun},
		{inspect.StatusLost, evidence.FindingLost, evidence.FindingLost},
		{inspect.StatusLost, evidence.FindingHot, ""},
		{inspect.StatusUnknown, evidence.FindingWrongType, evidence.FindingWrongType},
	} {
		l := &inspect.Lock{Findings: []inspect.Finding{{ID: evidence.FindingDegraded}, {ID: c.finding}}}
		cause := Case{Lock: l, Assessment: assessment{Hold: inspect.Status{Name: c.status}}}.Cause()
		if cmp.Or(cause, new(inspect.Finding)).ID != c.want {
			t.Errorf("%+v: the cause is %+v", c, cause)
		}
	}
}

func TestASleepMakesNoSuspectOfALockThatWasNotReadSince(t *testing.T) {
	scene := diagnosistest.New()
	l := scene.Add("lock:order:4", assessment{})
	l.HeldSince = scene.At.Add(-time.Second)
	l.HeldIsMinimum = false
	l.Expiry.At = scene.At.Add(24 * time.Hour)
	read := scene.At
	before := Of(&scene.Snapshot, l)

	scene.At = read.Add(8 * time.Hour)
	if Of(&scene.Snapshot, l).Suspicion == before.Suspicion {
		t.Fatal("a hold of 8 h is as suspicious as one of a second")
	}
	l.KeepAsOf(read)
	if after := Of(&scene.Snapshot, l); after.Suspicion != before.Suspicion || after.Conclusion != before.Conclusion {
		t.Errorf("the suspicion is %v, and was %v before the sleep", after.Suspicion, before.Suspicion)
	}
}
