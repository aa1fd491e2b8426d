package judge

import (
	"testing"

	"dlock/inspect/evidence"
)

func TestTheHoldersFenceIsNotAWaitersCounter(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		counters []int64
		want     evidence.Maybe[int64]
	}{
		"no counter":          {},
		"one node regained":   {[]int64{90, 7, 7}, evidence.Known[int64](7)},
		"two nodes regained":  {[]int64{90, 95, 7}, evidence.Known[int64](7)},
		"one node not raised": {[]int64{3, 7, 7}, evidence.Known[int64](7)},
	} {
		if got := holdersFence(c.counters); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}
