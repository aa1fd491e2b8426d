package judge

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestStoppedRenewalsAreRecoveredFromOldAdvice(t *testing.T) {
	for stored, want := range map[Finding]bool{
		{ID: evidence.FindingRetaken, Advice: "Check that the earlier holder has stopped. Its renewals stopped, so look for a crash"}: true,
		{ID: evidence.FindingOverrun, Advice: "The holder's renewals stopped for longer than the TTL.", Unconfirmed: true}:            true,
		{ID: evidence.FindingOverrun, Advice: "Other advice.", RenewalsStopped: true}:                                                 true,
		{ID: evidence.FindingOverrun, Advice: "Other advice."}:                                                                        false,
	} {
		if stored.Recovered(time.Time{}).RenewalsStopped != want {
			t.Errorf("%+v: want %t", stored, want)
		}
	}
}
