package poll

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// previewingServer has two locks. Its preview finds one of them.
type previewingServer struct {
	delayedServer
	// delays are those of its next replies. Later ones take an hour.
	delays []time.Duration
	// rereads counts the known keys in the requests that continue a preview.
	rereads int
}

func (s *previewingServer) Look(ctx context.Context, q store.Request) store.Report {
	delay := time.Hour
	if len(s.delays) > 0 {
		delay = s.delays[0]
		s.delays = s.delays[1:]
	}
	if err := store.Sleep(ctx, delay); err != nil {
		return store.Report{Err: err}
	}
	locks := map[string]evidence.Sample{"lock:a": heldFor(time.Hour)}
	if q.Find.Limit.MayPreview {
		r := q.AnswerFrom(locks, when(time.Now()))
		r.Progress = &store.Progress{Names: 1, Percent: 50, IsPreview: true}
		return r
	}
	if q.Find.Last.IsPreview {
		s.rereads += len(q.About)
	}
	locks["lock:b"] = heldFor(time.Hour)
	return q.AnswerFrom(locks, when(time.Now()))
}

// A reply may arrive while the poll waits for it, or during the pause after the poll has stopped waiting.
func TestAPreviewIsContinuedAtOnceAndEachPartShownWhenItArrives(t *testing.T) {
	const quick, duringPause, duringNextPoll = 10 * time.Millisecond, 2100 * time.Millisecond, 3 * time.Second
	delays := []time.Duration{quick, duringPause, duringNextPoll}
	for _, preview := range delays {
		for _, rest := range delays {
			synctest.Test(t, func(t *testing.T) {
				server := &previewingServer{delays: []time.Duration{preview, rest}}
				ctx, stop := context.WithTimeout(t.Context(), time.Minute)
				defer stop()
				began := time.Now()
				var shownAfter []time.Duration // by the number of locks
				layout := &store.Layout{Servers: []store.Server{server}}
				_ = New(layout, Config{ForReader: true}, time.Now).Watch(ctx, func(s judge.Snapshot) {
					if len(s.Locks) <= len(shownAfter) {
						return
					}
					shownAfter = append(shownAfter, time.Since(began))
					if s.Complete != (len(s.Locks) == 2) {
						t.Errorf("%d locks: complete is %v", len(s.Locks), s.Complete)
					}
				})
				want := []time.Duration{preview, preview + rest}
				if !slices.Equal(shownAfter, want) || server.rereads > 0 {
					t.Errorf("shown after %v, want %v; %d rereads", shownAfter, want, server.rereads)
				}
			})
		}
	}
}
