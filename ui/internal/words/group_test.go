package words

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

func TestUsualHold(t *testing.T) {
	expiries := inspect.Endings{Released: 17, Expired: 3}
	for want, g := range map[string]*inspect.Group{
		"":                                {},
		"about 40.0ms":                    {P50: 40 * time.Millisecond},
		"about 1s or less":                {P50: 1010 * time.Millisecond},
		"about 2s":                        {P50: 2050 * time.Millisecond},
		"about 2s; 3 of 20 holds expired": {P50: 2 * time.Second, Endings: expiries},
		"unknown; 3 of 20 holds expired":  {Endings: expiries},
	} {
		got := UsualHold(g, time.Second)
		if string(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
