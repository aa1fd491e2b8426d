package wording

import (
	"math"
	"testing"
	"time"
)

func TestRoundUp(t *testing.T) {
	const day = 24 * time.Hour
	for d, want := range map[time.Duration]time.Duration{
		8110 * time.Millisecond:  8200 * time.Millisecond,
		59950 * time.Millisecond: time.Minute,
		time.Minute + 1:          61 * time.Second,
		time.Hour:                time.Hour,
		time.Hour + time.Second:  61 * time.Minute,
		day + time.Minute:        25 * time.Hour,
		200*day + time.Hour:      201 * day,
		1100 * day:               4 * 365 * day,
		math.MaxInt64:            math.MaxInt64,
	} {
		if got := RoundUp(d, 0); got != want {
			t.Errorf("%v: %v, want %v", d, got, want)
		}
	}
}
