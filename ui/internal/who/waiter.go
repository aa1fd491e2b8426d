package who

import "time"

// First is the time of the waiter's first attempt, by this process's clock.
func (w Waiter) First() time.Time { return w.first }

// Retrying reports whether the waiter has not missed its usual retries.
func (w Waiter) Retrying() bool { return w.retrying }
