package words

import (
	"testing"
	"time"

	"dlock/ui/internal/wording"
)

func TestABoundIsNeverRoundedDown(t *testing.T) {
	for d, want := range map[time.Duration]string{
		300 * time.Millisecond:         "1s",
		7 * time.Second:                "7s",
		59500 * time.Millisecond:       "1m",
		9*time.Minute + 46*time.Second: "10m",
		time.Hour + 30*time.Second:     "1h01m",
		25*time.Hour + 10*time.Minute:  "1d2h",
	} {
		if got := wording.SteadyBound(d); string(got) != want {
			t.Errorf("%v: %q, want %q", d, got, want)
		}
	}
}
