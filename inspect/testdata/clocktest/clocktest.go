// Package clocktest makes the times that a process reads after its machine has slept, or its clock was set.
package clocktest

import (
	"testing"
	"time"
	"unsafe"
)

// Reading is a time after base at which the two clocks have advanced differently. No function of package time makes one.
// base must have a monotonic reading, as the result of [time.Now] has.
func Reading(t testing.TB, base time.Time, wall, monotonic time.Duration) time.Time {
	t.Helper()
	at := base.Add(wall)
	(*struct {
		wall uint64
		ext  int64
	})(unsafe.Pointer(&at)).ext += int64(monotonic - wall)
	if at.Sub(base) != monotonic || at.Round(0).Sub(base) != wall {
		t.Fatal("the layout of time.Time has changed")
	}
	return at
}
