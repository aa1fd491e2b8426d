package holds

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestGroupsAreFoldedAndBounded(t *testing.T) {
	table, now := new(groupTable), time.Now()
	end := func(key string) { table.count(key, &Record{polled: &Hold{Ending: Released}}, now, time.Second) }
	end("lock:nightly")
	end("lock:nightly")
	for n := range 3 * maxGroups {
		end("lock:user:" + wordFor(n) + ":cart")
		end("lock:order:" + fmt.Sprint(n))
		end("lock:" + wordFor(n))
		now = now.Add(time.Second)
		if n%50 == 49 {
			table.publish(now)
		}
	}
	for key, want := range map[string]string{
		"lock:user:alice:cart": "lock:user:*:cart 3000", "lock:order:7": "lock:order:* 3000", "lock:nightly": "lock:nightly 2",
	} {
		if g := table.groups.Of(key); g == nil || fmt.Sprint(g.Pattern, " ", g.Released) != want {
			t.Errorf("%s is in %+v", key, g)
		}
	}
	if g := table.groups.Of("lock:order:summary"); g != nil || len(table.groups) > maxGroups || !slices.IsSortedFunc(table.groups, byPattern) {
		t.Errorf("%d groups; a word is in %+v", len(table.groups), g)
	}
	other := Groups{{Pattern: "lock:nightly", Endings: Endings{Released: 5}}, {Pattern: "lock:user:bob:cart", Endings: Endings{Released: 5}}}
	if all := table.groups.Merged(other); all.Of("lock:nightly").Released != 5 || all.Of("lock:user:bob:cart").Released != 3000 {
		t.Errorf("merged: %+v, %+v", all.Of("lock:nightly"), all.Of("lock:user:bob:cart"))
	}
}
