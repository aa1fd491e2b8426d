package evidence

import (
	"testing"
	"time"
)

func TestASiblingRanBesideAReplicaWithTheSameData(t *testing.T) {
	for name, c := range map[string]struct {
		change func(before, after *Facts)
		want   bool
	}{
		"another replica":           {func(_, _ *Facts) {}, true},
		"its primary":               {func(_, f *Facts) { f.Role = "master" }, true},
		"the same server":           {func(_, f *Facts) { f.RunID = "a" }, false},
		"restarted from a snapshot": {func(_, f *Facts) { f.Uptime = Known(5 * time.Second) }, false},
		"no uptime":                 {func(_, f *Facts) { f.Uptime.Known = false }, false},
		"other data":                {func(_, f *Facts) { f.ReplID = "y" }, false},
		"promoted":                  {func(_, f *Facts) { f.Promoted = true }, false},
		"after a primary":           {func(f, _ *Facts) { f.Role = "master" }, false},
	} {
		before := Facts{At: time.Unix(1e9, 0), RunID: "a", ReplID: "x", Role: "replica", Uptime: Known(time.Hour)}
		after := before
		after.At = before.At.Add(5 * time.Second)
		after.RunID = "b"
		c.change(&before, &after)
		if after.IsSiblingOf(&before) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}
