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

// delayedServer has one lock, which changes hands at handover. From slowFrom on, its replies take delay.
type delayedServer struct {
	store.Server
	name               string
	handover, slowFrom time.Time
	delay              time.Duration
}

func (s *delayedServer) Describe() store.Description {
	return store.Description{Name: s.name, Timeout: 2 * time.Second}
}

func (s *delayedServer) Look(ctx context.Context, q store.Request) store.Report {
	if !time.Now().Before(s.slowFrom) {
		if err := store.Sleep(ctx, s.delay); err != nil {
			return store.Report{Err: err}
		}
	}
	lock := heldFor(time.Hour)
	if !time.Now().Before(s.handover) {
		lock.Reading = text("next")
	}
	return q.AnswerFrom(map[string]evidence.Sample{"lock:a": lock}, when(time.Now()))
}

func TestASlowNodeDoesNotDelayTheOthers(t *testing.T) {
	const handover = 5 * time.Second
	for name, c := range map[string]struct {
		slowFrom, delay time.Duration
		uncounted       int // votes in the end
	}{
		"hung from the start":    {0, time.Hour, 1},
		"hung since a handover":  {handover, time.Hour, 1},
		"hung after a handover":  {handover + 2*time.Second, time.Hour, 0},
		"always far from others": {0, 800 * time.Millisecond, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				at := start.Add(handover)
				layout := &store.Layout{Topology: evidence.Redlock, Servers: []store.Server{
					&delayedServer{name: "n1", handover: at},
					&delayedServer{name: "n2", handover: at},
					&delayedServer{name: "n3", handover: at, slowFrom: start.Add(c.slowFrom), delay: c.delay},
				}}
				ctx, stop := context.WithTimeout(t.Context(), 2*handover)
				defer stop()
				last := judge.Snapshot{At: start}
				_ = New(layout, Config{}, time.Now).Watch(ctx, func(s judge.Snapshot) {
					if gap := s.At.Sub(last.At); gap > s.Interval+minLateAfter {
						t.Errorf("no snapshot for %v", gap)
					}
					if len(s.Locks) != 1 || s.Locks[0].State != judge.Held || s.Locks[0].Has(judge.Leftover) {
						t.Fatalf("after %v the locks are %+v", s.At.Sub(start), s.Locks)
					}
					last = s
				})
				if got := 3 - last.Locks[0].Votes.Agree; got != c.uncounted {
					t.Errorf("%d votes are not counted, want %d", got, c.uncounted)
				}
			})
		})
	}
}
