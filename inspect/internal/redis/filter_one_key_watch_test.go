package redis

import (
	"fmt"
	"testing"

	"dlock/inspect/dialect"
)

func TestAWatchForOneKeyKeepsASampleOfOtherLocks(t *testing.T) {
	o := newOtherLocks(&Options{Subject: "order:4", Leaders: []string{"lock:mail:777"}}, new(dialect.Libraries))
	admit := func(format string, n int) (kept int) {
		for i := range n {
			if o.admit(fmt.Sprintf(format, 1000+i)) {
				kept++
			}
		}
		return kept
	}
	for range 2 {
		o.beginPass()
		for _, c := range []struct {
			format   string
			of, want int
		}{
			{"lock:mail:%d", 5000, othersFree},
			{"lock:order:%d", 5000, othersOfFamily},
			{"lock:rare:%d", 3, 3},
			{"order:%d", 5000, maxRelated},
		} {
			got := admit(c.format, c.of)
			if got != c.want {
				t.Errorf("%s: kept %d, want %d", c.format, got, c.want)
			}
		}
		for _, key := range []string{"order:4", "lock:order:4", "lock:mail:777"} {
			if !o.admit(key) {
				t.Errorf("%s is left out", key)
			}
		}
	}
	if !o.mayHaveSkipped("lock:mail:9") || o.mayHaveSkipped("lock:rare:9") {
		t.Error("only a family that was cut may have older keys than the scan shows")
	}
}
