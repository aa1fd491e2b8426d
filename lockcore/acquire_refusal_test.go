package lockcore_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

// Concurrent callers share runs of a script, and wait for a full server as a single one does.
func TestConcurrentCallersOutlastAFullServer(t *testing.T) {
	t.Parallel()
	d := deploy(t, lab.Process, 1)
	var refusals, returned atomic.Int32
	l := d.locker(lockcore.WithWait(labtest.Patience), lockcore.WithObserver(lockcore.Observer{Refused: func(string, error) { refusals.Add(1) }}))
	d.do([]int{0}, "CONFIG", "SET", "maxmemory", "1")
	work := func(context.Context, int64) error { return nil }
	var callers sync.WaitGroup
	defer callers.Wait()
	for i := range 20 {
		callers.Go(func() {
			defer returned.Add(1)
			call := l.Do
			if i%2 == 0 {
				call = l.Lead
			}
			if err := call(t.Context(), fmt.Sprint("job", i), work); err != nil {
				t.Errorf("caller %d: %v", i, err)
			}
		})
	}
	eventually(t, "several attempts of each caller", func() bool { return refusals.Load() >= 50 || returned.Load() > 0 })
	d.do([]int{0}, "CONFIG", "SET", "maxmemory", "0")
}
