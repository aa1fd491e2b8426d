package store

import (
	"context"
	"time"
)

// Sleep waits, or returns early with the context's error.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Signal wakes the receiver of c, now or when it next waits. c must have a buffer of one.
func Signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

const (
	firstBackoff = time.Second
	// maxBackoff is short: a user is waiting for the node, and one query is no load for a server.
	maxBackoff = 5 * time.Second
)

// Backoff is the exponential delay after consecutive failures. r, in [0, 1), adds up to 20% of jitter
// either way, so that several watchers do not retry at once.
func Backoff(failures int, r float64) time.Duration {
	d := min(maxBackoff, firstBackoff<<min(max(failures-1, 0), 10))
	return time.Duration(float64(d) * (0.8 + 0.4*r))
}

// Spread shortens an interval by up to 20%, depending on the key, so that keys found together are not
// read again together.
func Spread(d time.Duration, key string) time.Duration {
	return d - d/5*time.Duration(Scatter(key)%1024)/1024
}

// Scatter hashes a key (FNV-1a), to distribute the work for many keys over time.
func Scatter(key string) uint32 {
	h := uint32(2166136261)
	for i := range len(key) {
		h = (h ^ uint32(key[i])) * 16777619
	}
	return h
}
