package poll

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// largeServer never ends its first scan, and records the server time that the last poll allowed for it.
type largeServer struct {
	delayedServer
	allowed time.Duration
}

func (s *largeServer) Look(_ context.Context, q store.Request) store.Report {
	locks := map[string]evidence.Sample{"lock:report": heldFor(time.Hour), "lock:order:1042": heldFor(time.Hour)}
	r := q.AnswerFrom(locks, when(time.Now()))
	if q.Find != nil {
		s.allowed = q.Find.Limit.Server
		r.Progress = &store.Progress{Percent: 1}
	}
	return r
}

func TestOnlyAnExistingSubjectWithoutAGroupSlowsTheFirstScan(t *testing.T) {
	for subject, want := range map[string]bool{"lock:report": true, "lock:order:1042": false, "lock:missing": false, "": false} {
		synctest.Test(t, func(t *testing.T) {
			server := new(largeServer)
			ctx, stop := context.WithTimeout(t.Context(), 2500*time.Millisecond)
			defer stop()
			layout := &store.Layout{Servers: []store.Server{server}}
			_ = New(layout, Config{Subject: subject}, time.Now).Watch(ctx, func(judge.Snapshot) {})
			if isSlow := server.allowed.Seconds() <= DefaultScanBudget; isSlow != want {
				t.Errorf("%q: a poll may scan for %v", subject, server.allowed)
			}
		})
	}
}
