package record

import (
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

func TestStoppedRenewalsAreWrittenWhateverTheAdvice(t *testing.T) {
	for _, advice := range []string{"Its renewals stopped, so look for a crash.", "Other advice."} {
		e := newEncoder()
		e.words = map[string]int{}
		var out line
		e.finding(&out, inspect.Finding{ID: evidence.FindingRetaken, Advice: advice, RenewalsStopped: true})
		if !strings.HasSuffix(string(out.b), ",true]") {
			t.Errorf("the fact is missing from %s", out.b)
		}
	}
}
