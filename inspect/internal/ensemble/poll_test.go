package ensemble

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// searchDelay is what lengthens one search.
type searchDelay struct{ server, stall time.Duration }

// delayedSource is a large store without locks. A stall moves the clock without running any timer.
type delayedSource struct {
	delay   searchDelay
	stalled atomic.Int64
}

func (s *delayedSource) now() time.Time { return time.Now().Add(time.Duration(s.stalled.Load())) }

func (*delayedSource) Ping(context.Context) error           { return nil }
func (*delayedSource) Facts(context.Context) evidence.Facts { return evidence.Facts{} }
func (*delayedSource) Requests() int                        { return 0 }

func (*delayedSource) Read(context.Context, []string, time.Time) ([]evidence.Sample, error) {
	return nil, nil
}

func (s *delayedSource) Search(context.Context, []string) (Found, error) {
	time.Sleep(s.delay.server)
	s.stalled.Add(int64(s.delay.stall))
	return Found{Costly: true}, nil
}

func TestOwnStallsDoNotDelayTheNextSearch(t *testing.T) {
	const budget = 0.1
	slow, stall := searchDelay{server: time.Second}, searchDelay{stall: time.Second}
	for _, tt := range []struct {
		name    string
		delays  []searchDelay
		charged time.Duration // for the last search
	}{
		{"a stall", []searchDelay{stall}, 0},
		{"separate stalls", []searchDelay{stall, {}, stall}, 0},
		{"a slow server", []searchDelay{slow}, time.Second},
		{"a slow server after a stall", []searchDelay{stall, slow}, time.Second},
		{"a slow server and a stall in one search", []searchDelay{{server: time.Second, stall: time.Minute}}, time.Second},
		{"a stall in every search", []searchDelay{stall, stall}, time.Second},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				source := new(delayedSource)
				l := Looker{Source: source, now: source.now}
				var r store.Report
				for _, source.delay = range tt.delays {
					r = l.Look(t.Context(), store.Request{Find: &store.Find{
						Match: []string{"*"}, Budget: budget, Anew: true,
						Sort: func([]string) ([]store.Question, []string) { return nil, nil },
					}})
					if r.Err != nil {
						t.Fatal(r.Err)
					}
				}
				charged := time.Duration(float64(r.Progress.Every) * budget)
				if (charged - tt.charged).Abs() > 20*time.Millisecond {
					t.Errorf("%v counts against the budget, want %v", charged, tt.charged)
				}
			})
		})
	}
}
