package diagnosis

import (
	"cmp"
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

func TestACauseBelongsToTheStatus(t *testing.T) {
	for _, c := range []struct {
		status        inspect.StatusName
		finding, want string
	}{
		{inspect.StatusTwoHolders, evidence.FindingRetaken, evidence.FindingRetaken},
		{inspect.StatusTwoHolders, evidence.FindingOverrun, evidence.FindingOverrun},
		{inspect.StatusLost, evidence.FindingLost, evidence.FindingLost},
		{inspect.StatusLost, evidence.FindingHot, ""},
		{inspect.StatusUnknown, evidence.FindingWrongType, evidence.FindingWrongType},
	} {
		l := &inspect.Lock{Findings: []inspect.Finding{{ID: evidence.FindingDegraded}, {ID: c.finding}}}
		cause := Case{Lock: l, Assessment: assessment{Status: inspect.Status{Name: c.status}}}.Cause()
		if cmp.Or(cause, new(inspect.Finding)).ID != c.want {
			t.Errorf("%+v: the cause is %+v", c, cause)
		}
	}
}
