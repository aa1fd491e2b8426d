package poll

import (
	"reflect"
	"testing"

	"dlock/inspect/judge"
	"dlock/inspect/testdata/churntest"
)

func TestSharingRemarksChangesNoLock(t *testing.T) {
	t.Parallel()
	var r sharedFindings
	shared := 0
	for s := range churntest.Snapshots(1, 20) {
		for _, l := range s.Locks {
			copied := new(*l)
			r.share(copied)
			if !reflect.DeepEqual(copied, l) {
				t.Fatalf("got %+v, want %+v", copied, l)
			}
			if l.Has(judge.Stuck) && &copied.Findings[0] != &l.Findings[0] {
				shared++
			}
		}
	}
	if shared == 0 {
		t.Error("no findings are shared")
	}
}
