package demo

import (
	"testing"
	"time"
)

func TestARateBelowTheGoalIsAShortfall(t *testing.T) {
	for _, c := range []struct {
		minRate    int
		operations uint64
		ran        time.Duration
		want       string
	}{
		{5000, 9999, 2 * time.Second, "below 5000 ops/s"},
		{5000, 10000, 2 * time.Second, ""},
		{5000, 1, 999 * time.Millisecond, ""},
		{5000, 0, 0, ""},
		{0, 1, 2 * time.Second, ""},
	} {
		counts := tally{minRate: c.minRate, refusal: "no quorum"}
		if what, why := counts.shortfall(ModeTally{Operations: c.operations, Ran: c.ran}); what != c.want || why != "" {
			t.Errorf("%+v: %q, because %q", c, what, why)
		}
	}
}
