//go:build unix

package tty

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheTimeOfAStopDoesNotUseUpItsTimeout(t *testing.T) {
	// However long a stop lasts, one tick is due after it.
	for due, want := range map[int]error{1: nil, stopTicks: errNotStopped} {
		synctest.Test(t, func(t *testing.T) {
			ticks := make(chan time.Time, due)
			for range due {
				ticks <- time.Now().Add(time.Hour)
			}
			woken := make(chan struct{})
			result := make(chan error, 1)
			go func() { result <- new(Jobs).awaitContinuation(woken, ticks) }()
			synctest.Wait()
			close(woken)
			if err := <-result; !errors.Is(err, want) {
				t.Errorf("SIGCONT after %d ticks: got %v, want %v", due, err, want)
			}
		})
	}
}
