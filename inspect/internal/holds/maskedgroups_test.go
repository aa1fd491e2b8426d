package holds

import (
	"strings"
	"testing"
	"time"
)

func TestAGroupThatIsReportedUnderAMaskIsFoundByItsKeys(t *testing.T) {
	const email, backup = "lock:job=email:*", "lock:job=backup:*"
	reported := Groups{
		{Pattern: backup, Endings: Endings{Released: 5}},
		{Pattern: email, Endings: Endings{Released: 9}},
		{Pattern: "lock:order:*", Endings: Endings{Released: 2}},
	}.Masked()
	for _, g := range reported {
		if strings.Contains(g.Pattern, "=") {
			t.Errorf("%s is reported", g.Pattern)
		}
	}

	for _, saved := range []Groups{nil, {{Pattern: email, Endings: Endings{Released: 1}}}} {
		all := saved.WithReported(reported, time.Now())
		for key, want := range map[string]Group{
			"lock:job=email:7":  {Pattern: email, Endings: Endings{Released: 9}},
			"lock:job=backup:7": {Pattern: backup, Endings: Endings{Released: 5}},
		} {
			if g := all.Of(key); g == nil || g.Pattern != want.Pattern || g.Endings != want.Endings {
				t.Errorf("%s is in %+v", key, g)
			}
		}
		if g := all.Of("lock:job=report:7"); g != nil {
			t.Errorf("another job is in %+v", g)
		}
		if listed := all.Including([]string{email}); len(listed) != 2 || listed[0].Pattern != email || listed[0].Released != 9 {
			t.Errorf("a list has %d groups, and begins with %+v", len(listed), listed[0])
		}
	}
}
