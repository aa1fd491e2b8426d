package lockcore

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// A goroutine that is left behind fails the test at the end of the bubble.
func TestBackgroundReusesItsGoroutinesUntilItIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		quit, release := make(chan struct{}), make(chan struct{})
		b := &background{quit: quit}
		b.idle.L = &b.mu
		var ran atomic.Int32
		for range 2 * mostFree {
			b.Go(func() { <-release })
		}
		close(release)
		synctest.Wait()
		for range 3 * mostFree {
			b.Go(func() { ran.Add(1) })
			synctest.Wait()
		}
		if b.n != mostFree {
			t.Errorf("%d goroutines wait for work, want %d", b.n, mostFree)
		}

		close(quit)
		b.Go(func() { b.Go(func() { ran.Add(1) }) })
		b.Wait()
		b.Go(func() { ran.Add(1) })
		b.Wait()
		if got := ran.Load(); got != 3*mostFree+2 {
			t.Errorf("%d functions ran, want %d", got, 3*mostFree+2)
		}
	})
}
