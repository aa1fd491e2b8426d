package benchmark

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
)

var (
	handover       = scenario{clients: 8, run: handoverTime}
	remoteHandover = scenario{clients: 8, run: handoverTime, delay: remote.delay}
	waiters        = scenario{clients: 8, run: waitingCost(8)}
	manyWaiters    = scenario{clients: 8, run: waitingCost(1000)}
	farContended   = scenario{clients: 4, run: grantRate, far: farNode.far}
)

// BenchmarkHandover measures the time from a release to the next holder among 8 clients.
func BenchmarkHandover(b *testing.B) { handover.benchmark(b) }

// BenchmarkRemoteHandover is BenchmarkHandover with a round trip of 10 ms.
func BenchmarkRemoteHandover(b *testing.B) { remoteHandover.benchmark(b) }

// BenchmarkWaiters measures the commands per acquisition and node, and the fairness, among 8 clients.
func BenchmarkWaiters(b *testing.B) { waiters.benchmark(b) }

// BenchmarkManyWaiters is BenchmarkWaiters with 1,000 waiters in those clients. Their joining
// and leaving the queue counts.
func BenchmarkManyWaiters(b *testing.B) { manyWaiters.benchmark(b) }

// BenchmarkFarNodeContended measures the grants of one lock among 4 clients, with one of three nodes 100 ms away.
//
// On two cores, it has 530 grants a second, each in 0.43 times the time of redsync.
func BenchmarkFarNodeContended(b *testing.B) { farContended.benchmark(b) }

func grantRate(t *turn, span time.Duration) []figure {
	start := time.Now()
	s := t.contend(len(t.clients), span, false)
	return []figure{{"grants/s", float64(s.total) / time.Since(start).Seconds()}}
}

func handoverTime(t *turn, span time.Duration) []figure {
	s := t.contend(len(t.clients), span, true)
	if len(s.gaps) == 0 {
		t.Fatalf("%s: the lock never changed hands", t.name)
	}
	return []figure{{"p50-ms", percentile(s.gaps, 50)}, {"p99-ms", percentile(s.gaps, 99)}}
}

func waitingCost(waiters int) func(*turn, time.Duration) []figure {
	return func(t *turn, span time.Duration) []figure {
		calls := func() float64 {
			return t.sumOfInfo("commandstats", func(field map[string]string) (sum float64) {
				for _, command := range t.commands {
					var n int
					_, _ = fmt.Sscanf(field["cmdstat_"+command], "calls=%d", &n) // absent until it is called
					sum += float64(n)
				}
				return sum
			})
		}
		before := calls()
		s := t.contend(waiters, span, false)
		return []figure{
			{"commands/op", (calls() - before) / float64(s.total*len(t.lab.Nodes()))},
			{"most/fewest-grants", float64(slices.Max(s.grants)) / float64(max(1, slices.Min(s.grants)))},
		}
	}
}

// contend has waiters hold one lock for a millisecond each, for span. With alternate, a client waits
// for another holder before it acquires again, and the run lasts until that has happened once.
func (t *turn) contend(waiters int, span time.Duration, alternate bool) *section {
	s := &section{grants: make([]int, waiters), next: make(chan struct{})}
	name := fmt.Sprint(t.name, "-", time.Now().UnixNano()) // an earlier turn may have left keys
	ctx, cancel := context.WithTimeout(t.Context(), labtest.Patience)
	defer cancel()
	start := time.Now()
	var all sync.WaitGroup
	for i := range waiters {
		all.Go(func() {
			for ctx.Err() == nil {
				g, err := t.clients[i%len(t.clients)].acquire(ctx, name)
				if err != nil {
					if sleep(ctx, retryPause) == nil {
						t.Logf("%s: %v", t.name, err)
					}
					continue
				}
				handovers := s.enter(i, g.fence())
				_ = sleep(ctx, time.Millisecond)
				another := s.leave(i)
				if err := g.release(context.WithoutCancel(ctx)); err != nil {
					t.Logf("%s: %v", t.name, err)
				}
				if time.Since(start) >= span && (handovers > 0 || !alternate) {
					cancel()
				}
				if alternate {
					select {
					case <-another:
					case <-ctx.Done():
					}
				}
			}
		})
	}
	all.Wait()
	if s.err != nil {
		t.Fatalf("%s: %v", t.name, s.err)
	}
	return s
}

// section is the critical section of one lock. It is safe for concurrent use.
type section struct {
	mu      sync.Mutex
	holders int
	last    int       // the client that left last
	left    time.Time // just before its release
	next    chan struct{}
	fence   int64

	gaps   []float64 // ms from one client's release to another's acquisition
	grants []int     // by client
	total  int
	err    error
}

var (
	errTwoHolders = errors.New("two clients held the lock at once")
	errFence      = errors.New("a fencing token did not increase")
)

// enter takes the grant's fencing token or 0, and returns the number of handovers so far.
func (s *section) enter(client int, fence int64) int {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.holders++
	if s.holders > 1 {
		s.err = errTwoHolders
	}
	if fence != 0 && fence <= s.fence {
		s.err = errFence
	}
	s.fence = max(s.fence, fence)
	s.grants[client]++
	s.total++
	if !s.left.IsZero() && s.last != client {
		s.gaps = append(s.gaps, millis(now.Sub(s.left)))
	}
	close(s.next)
	s.next = make(chan struct{})
	return len(s.gaps)
}

// leave returns a channel that is closed when the next client has entered.
func (s *section) leave(client int) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.holders--
	s.last, s.left = client, time.Now()
	return s.next
}

func TestSectionDetectsBrokenLocks(t *testing.T) {
	for _, c := range []struct {
		leaves      bool
		secondFence int64
		want        error
	}{{true, 8, nil}, {true, 7, errFence}, {false, 8, errTwoHolders}} {
		s := &section{grants: make([]int, 2), next: make(chan struct{})}
		s.enter(0, 7)
		if c.leaves {
			s.leave(0)
		}
		s.enter(1, c.secondFence)
		if s.err != c.want {
			t.Errorf("%+v: got %v", c, s.err)
		}
	}
}
