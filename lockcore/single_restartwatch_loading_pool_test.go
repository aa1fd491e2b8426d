package lockcore

import "testing"

func TestALoadingPoolLeadsToARunOnlyIfAllRepliesHaveIt(t *testing.T) {
	for _, c := range []struct {
		replies []string
		run     string
		want    bool
	}{
		{nil, "b", false},
		{[]string{"b"}, "b", true},
		{[]string{"b", "b"}, "b", true},
		{[]string{"a"}, "b", false},
		{[]string{"a", "b"}, "b", false},
		{[]string{"b", "a", "b"}, "b", false},
		{[]string{""}, "", false},
	} {
		var pool loadingPool
		for _, reply := range c.replies {
			pool.recordRun(reply)
		}
		if got := pool.leadsTo(c.run); got != c.want {
			t.Errorf("after %q, it leads to %q: %v", c.replies, c.run, got)
		}
	}
}
