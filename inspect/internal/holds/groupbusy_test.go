package holds

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
)

func TestABusyGroupIsNeverFoldedIntoAWiderOne(t *testing.T) {
	table := groupTable{changed: make(map[string]struct{})}
	end := func(key string, holds int) {
		for range holds {
			table.count(key, &Record{polled: &Hold{Ending: Released}}, time.Now(), time.Second)
		}
		table.publish(time.Now())
	}
	end("lock:orders:1", 30)
	for n := range 2 * minWordsToFold {
		end("lock:"+strings.Map(func(digit rune) rune { return digit - '0' + 'k' }, fmt.Sprint(n))+":1", 1)
	}
	end("lock:invoices:1", 30)
	for name, groups := range map[string]Groups{"watched": table.groups, "saved": Groups{}.Merged(table.groups)} {
		for _, key := range []string{"lock:orders:2", "lock:invoices:2"} {
			if g := groups.Of(key); g.Pattern != dialect.GroupOf(key) {
				t.Errorf("%s: %s is in %s", name, key, g.Pattern)
			}
		}
		if g := groups.Of("lock:rare:1"); g == nil || !g.Folded {
			t.Errorf("%s: a new name is in %+v", name, g)
		}
	}
}
