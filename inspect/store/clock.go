package store

import (
	"sync"
	"time"
)

// Now is [time.Now] for observations: the difference between two results includes the time that the machine slept.
//
// The monotonic clock stands still during a sleep, while TTLs run out and locks change hands. From the first sleep on,
// the results therefore have no monotonic reading, and a sleep looks like any other pause of the process. Until then,
// setting the wall clock back has no effect. Setting it forward cannot be told from a sleep.
func Now() time.Time { return localClock.read(time.Now) }

var localClock clock

// shortestSleep is far above what the two clocks differ by through their resolution.
const shortestSleep = 250 * time.Millisecond

type clock struct {
	mu       sync.Mutex
	last     time.Time
	hasSlept bool
}

func (c *clock) read(now func() time.Time) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := now()
	wall := t.Round(0)
	missed := wall.Sub(c.last) - t.Sub(c.last)
	c.hasSlept = c.hasSlept || missed > shortestSleep
	c.last = t
	if c.hasSlept {
		return wall
	}
	return t
}
