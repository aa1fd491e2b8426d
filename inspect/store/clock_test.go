package store

import (
	"testing"
	"time"
	"unsafe"
)

// reading is a time after base at which the two clocks have advanced differently. No function of package time makes one.
func reading(t *testing.T, base time.Time, wall, monotonic time.Duration) time.Time {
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

func TestDurationsIncludeASleep(t *testing.T) {
	base := time.Now()
	var c clock
	c.read(func() time.Time { return base })
	for _, step := range []struct {
		name                  string
		wall, monotonic, want time.Duration
	}{
		{"awake", time.Minute, time.Minute, time.Minute},
		{"the wall clock is set back", 0, 2 * time.Minute, 2 * time.Minute},
		{"a sleep", 8 * time.Hour, 3 * time.Minute, 8 * time.Hour},
		{"awake again", 9 * time.Hour, time.Hour + 3*time.Minute, 9 * time.Hour},
	} {
		now := c.read(func() time.Time { return reading(t, base, step.wall, step.monotonic) })
		if got := now.Sub(base); got != step.want {
			t.Errorf("%s: %v have passed, want %v", step.name, got, step.want)
		}
	}
}
