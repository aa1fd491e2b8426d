package trace

import (
	"testing"
	"time"

	"dlock/inspect/internal/holds"
)

func TestAHoldWhoseReleaseReplacesItsTokenIsRecordedOnce(t *testing.T) {
	const first, second = "5f1c7a9e3b2d4c6f8a0e1b3d5c7f9a2e", "9d2b4f6a8c0e1a3c5e7b9d1f3a5c7e90"
	log := replayed(t, "10 1 SET k $A NX PX 60000;50 1 DEL k;100 1 SET k "+first+" NX PX 60000;2100 1 SET k "+second+" XX PX 9000").Holds(0)
	traced := log.History("lock:k")
	if len(traced) != 2 {
		t.Fatalf("%+v", traced)
	}
	const lag = 300 * time.Millisecond
	polled := Hold{TokenHash: TokenHash(first), Start: traced[1].Start.Add(lag), End: traced[1].End.Add(lag), Ending: holds.Released}
	log.Polled("lock:k", polled, polled.End, time.Second)
	if all := log.History("lock:k"); len(all) != 2 || all[1].TokenHash != polled.TokenHash || all[1].Addr == "" {
		t.Errorf("%+v", all)
	}
}
