// Package stall keeps the pauses of the dlock process out of the scan budget of all stores.
package stall

import (
	"sync"
	"time"
)

const (
	// stallCheck is how often a Meter reads the clock.
	stallCheck = 10 * time.Millisecond
	// shortestStall is far above the delay of a timer on a machine that is merely busy.
	shortestStall = 100 * time.Millisecond
)

// Meter measures how long this process did not run, as after ctrl+z. Such a stall
// lengthens a round trip just as a slow server does, but only a stall delays timers too.
type Meter struct {
	now func() time.Time

	mu      sync.Mutex
	timer   *time.Timer // nil after Stop
	last    time.Time   // when the process was last seen running
	stalled time.Duration
}

// StartMeter starts a meter, which the caller must stop.
func StartMeter(now func() time.Time) *Meter {
	m := &Meter{now: now, last: now()}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.timer = time.AfterFunc(stallCheck, m.tick)
	return m
}

func (m *Meter) tick() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.timer != nil {
		m.check()
		m.timer.Reset(stallCheck)
	}
}

func (m *Meter) check() {
	now := m.now()
	if gap := now.Sub(m.last); gap >= shortestStall {
		m.stalled += gap
	}
	m.last = now
}

// Take returns the length of the stalls since the last call.
func (m *Meter) Take() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.check() // after a stall the reply may be read before the timer fires
	stalled := m.stalled
	m.stalled = 0
	return stalled
}

// Stop ends the measurement.
func (m *Meter) Stop() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.timer.Stop()
	m.timer = nil
}

// ScanCosts decides how much time counts against the budget for each step of a scan: a SCAN
// page in Redis, a whole search in etcd and ZooKeeper.
type ScanCosts struct {
	lastStalled bool
}

// Charge returns the server's part of a step's time. A stall is subtracted unless the step
// before had one too: an overloaded host may be stalling both this process and the server.
func (c *ScanCosts) Charge(took, stalled time.Duration) time.Duration {
	if !c.lastStalled {
		took -= stalled
	}
	c.lastStalled = stalled > 0
	return max(0, took)
}
