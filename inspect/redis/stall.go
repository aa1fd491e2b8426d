package redis

import (
	"sync"
	"time"
)

const (
	// stallCheck is how often a stallMeter reads the clock.
	stallCheck = 10 * time.Millisecond
	// shortestStall is far above the delay of a timer on a machine that is merely busy.
	shortestStall = 100 * time.Millisecond
)

// stallMeter measures how long this process did not run, as after ctrl+z. Such a stall
// lengthens a round trip just as a slow server does, but only a stall delays timers too.
type stallMeter struct {
	now func() time.Time

	mu      sync.Mutex
	timer   *time.Timer // nil after stop
	last    time.Time   // when the process was last seen running
	stalled time.Duration
}

// startStallMeter starts a meter, which the caller must stop.
func startStallMeter(now func() time.Time) *stallMeter {
	m := &stallMeter{now: now, last: now()}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.timer = time.AfterFunc(stallCheck, m.tick)
	return m
}

func (m *stallMeter) tick() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.timer != nil {
		m.check()
		m.timer.Reset(stallCheck)
	}
}

func (m *stallMeter) check() {
	now := m.now()
	if gap := now.Sub(m.last); gap >= shortestStall {
		m.stalled += gap
	}
	m.last = now
}

// take returns the length of the stalls since the last call.
func (m *stallMeter) take() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.check() // after a stall the reply may be read before the timer fires
	stalled := m.stalled
	m.stalled = 0
	return stalled
}

func (m *stallMeter) stop() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.timer.Stop()
	m.timer = nil
}

// pageCosts decides how much of each SCAN page's time counts against the budget.
type pageCosts struct {
	lastStalled bool
}

// charge returns the server's part of a page's time. A stall is subtracted unless the page
// before had one too: an overloaded host may be stalling both this process and the server.
func (c *pageCosts) charge(took, stalled time.Duration) time.Duration {
	if !c.lastStalled {
		took -= stalled
	}
	c.lastStalled = stalled > 0
	return max(pageFloor, took)
}
