package draw

import (
	"testing"
	"time"

	"dlock/ui/internal/text"
)

func TestSpanTextHasWholeSeconds(t *testing.T) {
	for d, want := range map[time.Duration]text.Safe{
		250 * time.Millisecond:  "0s",
		1500 * time.Millisecond: "2s",
		2 * time.Minute:         "2m",
		130 * time.Second:       "2m10s",
		time.Hour:               "1h00m",
	} {
		got := SpanText(d)
		if got != want {
			t.Errorf("%v: %q, want %q", d, got, want)
		}
	}
}
