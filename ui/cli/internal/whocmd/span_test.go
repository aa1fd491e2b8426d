package whocmd

import (
	"testing"
	"time"

	"dlock/inspect/who"
)

func TestALongOutageMakesARunIncomplete(t *testing.T) {
	for blind, want := range map[time.Duration]bool{0: false, time.Minute: false, 3 * time.Hour: true} {
		r := result{Report: who.Report{Polling: &who.Polling{Blind: blind}}, span: span{planned: 24 * time.Hour}}
		if r.lacksTime() != want {
			t.Errorf("after %s without polls: %v", blind, !want)
		}
	}
}

func TestDeniedTimeCountsLikeAnOutage(t *testing.T) {
	for _, c := range []struct {
		blind, denied time.Duration
		want          bool
	}{{0, time.Minute, false}, {0, 3 * time.Hour, true}, {2 * time.Hour, time.Hour, true}} {
		r := result{Report: who.Report{Polling: &who.Polling{Blind: c.blind, Denied: c.denied}}, span: span{planned: 24 * time.Hour}}
		if r.lacksTime() != c.want {
			t.Errorf("after %s without polls and %s without access: %v", c.blind, c.denied, !c.want)
		}
	}
}
