package procgroup

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestASignalRightAfterTheFirstIsNotASecondInterrupt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		stopped := make(chan time.Time)
		AllowSecondInterrupt(ctx, func() { stopped <- time.Now() })
		time.Sleep(time.Minute)
		interrupt()
		interrupted := time.Now()
		caughtFor := (<-stopped).Sub(interrupted)
		if caughtFor != 200*time.Millisecond {
			t.Errorf("signals are caught for %v after the first", caughtFor)
		}
	})
}
