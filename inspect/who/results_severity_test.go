package who

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
)

func TestTheSeverityOfATracedBugFollowsItsEvidence(t *testing.T) {
	for _, c := range []struct {
		id          string
		confidence  trace.Confidence
		want, muted inspect.Severity
	}{
		{"lost", trace.Confirmed, inspect.High, inspect.High},
		{"lost", trace.Likely, inspect.Medium, inspect.Low},
		{"overrun", trace.Confirmed, inspect.Medium, inspect.Medium}, // without an overlap
		{"foreign-release", trace.Likely, inspect.High, inspect.Low},
		{"deadlock", trace.Suspected, inspect.Medium, inspect.Low},
		{"busy-polling", trace.Suspected, inspect.Low, inspect.Low},
	} {
		var r Results
		r.Set(Report{Findings: []trace.Finding{{ID: c.id, Key: "k", Severity: trace.SeverityOf(c.id), Confidence: c.confidence, Last: epoch}}})
		l := heldLock(tokenB, time.Hour, 0)
		locks := r.AddTo(inspect.Snapshot{At: epoch, Locks: []*inspect.Lock{l, l.Mute()}}).Locks
		if f, muted := locks[0].Findings[0], locks[1].Findings[0]; f.Severity != c.want ||
			muted.Severity != c.muted || f.Unconfirmed == (c.confidence == trace.Confirmed) {
			t.Errorf("%+v: %+v, and muted %s", c, f, muted.Severity)
		}
	}
}
