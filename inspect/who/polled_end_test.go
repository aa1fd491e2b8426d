package who

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestAPauseUntilTheEndIsBlindTime(t *testing.T) {
	for pause, want := range map[time.Duration]time.Duration{time.Second: 0, 8 * time.Hour: 8 * time.Hour} {
		p := newPolled()
		p.Observe(inspect.Snapshot{At: epoch, Interval: 400 * time.Millisecond})
		p.End(epoch.Add(pause))
		if got := p.Join(Report{}, nil).Polling.Blind; got != want {
			t.Errorf("stopped %v after the last poll: blind for %v", pause, got)
		}
	}
}
