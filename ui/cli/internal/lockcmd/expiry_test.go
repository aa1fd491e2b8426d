package lockcmd

import (
	"testing"
	"time"

	"dlock/ui/cli/internal/procgroup"
)

func TestTheGracePeriodFitsIntoTheValidity(t *testing.T) {
	if !procgroup.Supported {
		t.Skip("there is no grace period")
	}
	const s, ms = time.Second, time.Millisecond
	for _, c := range []struct{ grace, ttl, timeout, want time.Duration }{
		{5 * s, 30 * s, 300 * ms, 5 * s},
		{time.Minute, 30 * s, 300 * ms, 8698 * ms},
		{5 * s, 6 * s, 300 * ms, 1638 * ms},
		{5 * s, 6 * s, 3 * s, 388 * ms}, // a renewal that times out can be repeated
		{5 * s, 300 * ms, 150 * ms, 0},
		{0, 30 * s, 300 * ms, 0},
	} {
		if got := graceBeforeExpiry(c.grace, c.ttl, c.timeout); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
