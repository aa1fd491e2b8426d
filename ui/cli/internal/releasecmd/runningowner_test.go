package releasecmd

import (
	"testing"
	"testing/synctest"
)

func TestOnlyARunningTraceReplacesThePollsOfALongList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		running := make(chan struct{})
		close(running)
		for name, c := range map[string]struct {
			locksKept int
			sampled   chan struct{}
			want      bool
		}{
			"a short list with a trace":        {100_000, running, true},
			"a long list with a trace":         {120_000, running, false},
			"a long list with --no-monitor":    {120_000, nil, true},
			"a long list with a refused trace": {120_000, make(chan struct{}), true},
		} {
			if needsPolls(t.Context(), c.locksKept, c.sampled) != c.want {
				t.Errorf("%s is polled: %v", name, !c.want)
			}
		}
	})
}
