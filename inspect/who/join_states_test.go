package who

import (
	"fmt"
	"testing"

	"dlock/inspect"
)

// polledWithLocks has held locks with the keys lock:0, lock:1 and so on.
func polledWithLocks(count int) *Polled {
	s := inspect.Snapshot{At: second(1)}
	for i := range count {
		s.Locks = append(s.Locks, &inspect.Lock{ID: inspect.ID{Key: fmt.Sprint("lock:", i)}, State: inspect.Held})
	}
	p := newPolled()
	p.Observe(s)
	return p
}

func TestJoinGivesOnlyUnsampledLocksTheirPolledState(t *testing.T) {
	p := polledWithLocks(1000)
	polled := p.polling.Last.Locks
	sampled := &inspect.Lock{ID: polled[5].ID, State: inspect.Expired}
	report := Report{Servers: []Server{{Samples: 1}}, Locks: []Lock{{Key: "lock:5", State: sampled}}}

	states := make(map[string]*inspect.Lock)
	for _, l := range p.Join(report, []string{"lock:999", "lock:5", "gone", "lock:0", "lock:0"}).Locks {
		states[l.Key] = l.State
	}
	for key, want := range map[string]*inspect.Lock{"lock:5": sampled, "lock:0": polled[0], "lock:999": polled[999]} {
		if states[key] != want {
			t.Errorf("%s has the state %+v", key, states[key])
		}
	}
	if len(states) != 4 || states["gone"].State != inspect.Expired {
		t.Errorf("want three stored locks and a free one, got %v", states)
	}
}

func TestJoinAllocatesNothingForLocksOutsideItsReport(t *testing.T) {
	allocations := func(locks int) float64 {
		p := polledWithLocks(locks)
		return testing.AllocsPerRun(3, func() { p.Join(Report{Servers: []Server{{Samples: 1}}}, []string{"gone"}) })
	}
	few := allocations(10)
	many := allocations(50_000)
	if many > 2*few {
		t.Errorf("%v allocations among 50,000 locks, and %v among 10", many, few)
	}
}
