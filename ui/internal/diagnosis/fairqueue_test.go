package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/who"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAFairLockIsReservedOnlyIfATraceHasSeenNoHolder(t *testing.T) {
	const run = 14 * time.Second
	reserved := []string{"reserved for a waiter", "Only web-1", "one DEL", "!free now"}
	onlyQueue := []string{"4 clients in its queue", "short holds may be missed", "!reserved", "!DEL"}
	for name, c := range map[string]struct {
		traced             time.Duration
		acquired, refusals int
		wasPolled          bool
		want               []string
	}{
		"tried":         {traced: run, refusals: 7, want: reserved},
		"not tried":     {traced: run, want: reserved},
		"acquired":      {traced: run, refusals: 7, acquired: 3, want: []string{"free now"}},
		"polled":        {traced: run, refusals: 7, wasPolled: true, want: []string{"free now"}},
		"no trace":      {want: onlyQueue},
		"a short trace": {traced: time.Second, refusals: 1, want: onlyQueue},
	} {
		t.Run(name, func(t *testing.T) {
			scene := diagnosistest.New()
			l := scene.Add("settle", assessment{})
			l.State = inspect.Expired
			if !c.wasPolled {
				l.Owners = nil
			}
			var sample who.Lock
			sample.Acquisitions = c.acquired
			sample.FailedAttempts = c.refusals
			s := surveyOf(scene, run, asking("settle"), func(r *Run) {
				r.Traced = c.traced
				r.Samples = map[string]who.Lock{"settle": sample}
			})

			queued := *l
			queued.Waiters = evidence.Known(4)
			queued.Findings = []inspect.Finding{{ID: evidence.FindingReserved, Text: "Only web-1 can acquire it."}}
			if s.IsMissing() || s.IsTriedButFree() {
				s.NoteQueue(inspect.Snapshot{Locks: []*inspect.Lock{&queued}})
			}
			wantIn(t, fmt.Sprint(s.writer().Explain(*s.Asked)), c.want...)
		})
	}
}
