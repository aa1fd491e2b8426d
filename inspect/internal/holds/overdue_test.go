package holds

import (
	"testing"
	"time"
)

func TestOnlyAHistoryMakesAnAgeOverdue(t *testing.T) {
	const m = time.Minute
	for name, c := range map[string]struct {
		before *history
		age    time.Duration
		want   bool
	}{
		"a job of a minute has run for an hour": {released(m, m, m), time.Hour, true},
		"it takes twice as long as usual":       {released(m, m, m), 2 * m, false},
		"it has run only once before":           {released(m), time.Hour, false},
	} {
		if c.before.group().IsOutlastedBy(c.age, c.before.now) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}
