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

func TestUndatedDoesNotDependOnTheWordingOfTheText(t *testing.T) {
	f := Finding{ID: "restarted", At: happenedAt(time.Unix(1000, 0)), Text: "3s ago, n1 came back.", Undated: "n1 restarted."}
	if got := f.Recovered(time.Unix(1003, 0)); got != f {
		t.Errorf("%+v", got)
	}
}
