package wording

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestTheBoundOfAPolledMedianIncludesOneRefresh(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct{ p50, interval, want time.Duration }{
		"unknown":                      {0, time.Second, 0},
		"traced":                       {150 * ms, time.Second, 150 * ms},
		"holds of 1.4 s, polled once":  {time.Second, time.Second, 2 * time.Second},
		"holds of 14 s, slow interval": {10 * time.Second, 10 * time.Second, 20 * time.Second},
	} {
		got := MedianBound(&inspect.Group{P50: c.p50}, c.interval)
		if got != c.want {
			t.Errorf("%s: the bound is %v, want %v", name, got, c.want)
		}
	}
}
