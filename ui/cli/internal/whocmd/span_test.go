package whocmd

import (
	"testing"
	"time"

	"dlock/ui/internal/who"
)

func TestALongOutageMakesARunIncomplete(t *testing.T) {
	for blind, want := range map[time.Duration]bool{0: false, time.Minute: false, 3 * time.Hour: true} {
		r := result{Report: who.Report{Polling: &who.Polling{Blind: blind}}, span: span{planned: 24 * time.Hour}}
		if r.lacksTime() != want {
			t.Errorf("after %s without polls: %v", blind, !want)
		}
	}
}
