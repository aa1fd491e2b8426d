package store

import (
	"sync"
	"time"

	"dlock/inspect/timeorder"
)

// Now is [time.Now] for observations: the difference between two results includes the time that the machine slept.
// It never steps back.
//
// The monotonic clock stands still during a sleep, while TTLs run out and locks change hands. From the first sleep on,
// the results therefore have no monotonic reading, and a sleep looks like any other pause of the process. If the wall
// clock is set back, they stay ahead of it until a sleep makes up the difference. Setting it forward cannot be told
// from a sleep.
func Now() time.Time { return localClock.read(time.Now) }

// Slept is how much of the time between two results of [Now] has not passed on the monotonic clock.
// It proves nothing, since it may be a step of the wall clock.
func Slept(from, to time.Time) time.Duration { return localClock.slept(from, to) }

var localClock clock

// shortestSleep is far above what the two clocks differ by through their resolution.
const shortestSleep = 250 * time.Millisecond

type clock struct {
	mu   sync.Mutex
	last time.Time // the system's last reading
	// steady follows the wall clock forwards only. It has no monotonic reading.
	steady time.Time
	sleeps []sleep
}

// sleep is a time that the results have skipped.
type sleep struct{ began, ended time.Time }

func (c *clock) read(now func() time.Time) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := now()
	wall := t.Round(0)
	if c.last.IsZero() {
		c.last = t
		c.steady = wall
	}

	awake := t.Sub(c.last)
	previous := c.result().Round(0)
	c.steady = timeorder.Later(c.steady.Add(awake), wall)
	if wall.Sub(c.last)-awake > shortestSleep {
		c.sleeps = append(c.sleeps, sleep{began: previous.Add(awake), ended: c.steady})
	}
	c.last = t
	return c.result()
}

func (c *clock) result() time.Time {
	if len(c.sleeps) > 0 {
		return c.steady
	}
	return c.last
}

func (c *clock) slept(from, to time.Time) (total time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.sleeps {
		began := timeorder.Later(from, s.began)
		total += max(0, min(s.ended.Sub(began), to.Sub(began)))
	}
	return total
}
