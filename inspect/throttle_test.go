package inspect

import (
	"context"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// slowStore is a listStore whose requests take time, and time out during an outage.
type slowStore struct {
	*listStore
	outageFrom, outageUntil time.Time

	counts                    sync.Mutex
	sending, reading          int
	mostSending, mostReading  int
	reads, releasesThatFailed int
	failedDials               map[string]bool // keys whose next release cannot connect
}

func (s *slowStore) wait(inFlight, most *int) error {
	s.counts.Lock()
	*inFlight++
	*most = max(*most, *inFlight)
	s.counts.Unlock()
	defer func() {
		s.counts.Lock()
		defer s.counts.Unlock()
		*inFlight--
	}()
	if now := time.Now(); !now.Before(s.outageFrom) && now.Before(s.outageUntil) {
		time.Sleep(300 * time.Millisecond)
		return &evidence.Failure{Cause: evidence.TimedOut, Text: "timeout"}
	}
	time.Sleep(10 * time.Millisecond)
	return nil
}

func (s *slowStore) Look(ctx context.Context, q store.Request) store.Report {
	s.change(func() { s.reads++ })
	if err := s.wait(&s.reading, &s.mostReading); err != nil {
		return store.Report{Err: err}
	}
	return s.listStore.Look(ctx, q)
}

func (s *slowStore) Release(ctx context.Context, a evidence.Action) (dialect.Effect, error) {
	var fails bool
	s.change(func() { fails, s.failedDials[a.Key] = s.failedDials[a.Key], false })
	if fails {
		time.Sleep(time.Millisecond) // on the simulated clock: by then all other calls have started
		return 0, &evidence.Failure{Cause: evidence.TimedOut, Text: "connection timeout", Unsent: true}
	}
	if err := s.wait(&s.sending, &s.mostSending); err != nil {
		s.change(func() { s.releasesThatFailed++ })
		return 0, err
	}
	if strings.HasSuffix(a.Key, "7") {
		return dialect.Deleted, nil // and its holder writes it again at once
	}
	return s.listStore.Release(ctx, a)
}

func TestConcurrentReleasesSpareTheServer(t *testing.T) {
	// The race detector crashes if several threads run the timers of one synctest bubble at
	// once (go.dev/issue/78156).
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const locks = 300
	for name, c := range map[string]struct {
		outage time.Duration
		skips  bool
	}{"healthy": {}, "short stall": {outage: time.Second}, "hang": {time.Hour, true}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				lines := make(map[string][]string)
				for n := range locks {
					lines["lock:"+strconv.Itoa(n)] = []string{"ann"}
				}
				s := &slowStore{listStore: newListStore("db", lines), failedDials: map[string]bool{"lock:100": c.outage == 0}}
				i := Open([]store.Server{s}, Config{})
				snap, err := i.Look(t.Context())
				if err != nil || len(snap.Locks) != locks {
					t.Fatal(len(snap.Locks), err)
				}
				s.outageFrom = time.Now().Add(25 * time.Millisecond)
				s.outageUntil = s.outageFrom.Add(c.outage)
				results := make([]Result, locks)
				var calls sync.WaitGroup
				for n, l := range snap.Locks {
					plan, err := PlanRelease(*l, "grant of ann")
					if err != nil {
						t.Fatal(err)
					}
					calls.Go(func() { results[n] = i.Execute(t.Context(), plan, false) })
				}
				calls.Wait()
				if s.mostSending != 16 || s.mostReading != 1 || s.reads > locks {
					t.Errorf("%d releases and %d reads in flight, %d reads in all", s.mostSending, s.mostReading, s.reads)
				}
				skipped, unanswered := 0, 0
				var retry Plan
				for _, r := range results {
					key, detail := r.Plan.ID.Key, r.Nodes[0].Detail
					_, stored := lines[key]
					switch {
					case r.Outcome == OutNotReached && stored && strings.HasPrefix(detail, "not sent"):
						skipped++
						if !strings.HasSuffix(key, "7") {
							retry = r.Plan
						}
					case r.Outcome == OutReleased && r.Freed == r.Nodes[0].Unchecked:
						t.Errorf("%s: freed: %v, although %+v", key, r.Freed, r.Nodes[0])
					case r.Outcome == OutNotReached && stored:
						unanswered++
					case r.Outcome == OutReleased && !stored:
					case r.Outcome == OutCameBack && strings.HasSuffix(key, "7"):
					case r.Outcome == OutReleased && c.outage > 0 && !r.Freed: // it could not be read again
					default:
						t.Errorf("%s: %s (%s), stored: %v", key, r.Outcome, detail, stored)
					}
				}
				if unanswered != s.releasesThatFailed || skipped > 0 != c.skips {
					t.Fatalf("%d skipped; %d without a reply, want %d", skipped, unanswered, s.releasesThatFailed)
				}
				if c.skips {
					s.outageUntil = time.Now()
					if r := i.Execute(t.Context(), retry, false); r.Outcome != OutReleased {
						t.Errorf("after the outage: %+v", r.Nodes)
					}
				}
			})
		})
	}
}
