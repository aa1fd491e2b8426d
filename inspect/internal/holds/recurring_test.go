package holds

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestWhichKeysRecur(t *testing.T) {
	const twice = "A 0..1 released, B 2..3 released"
	for name, c := range map[string]struct {
		polled, traced string
		want           time.Time
	}{
		"a job runs twice":                       {traced: twice, want: second(3)},
		"a job keeps running":                    {traced: twice + ", C 4..5 released", want: second(5)},
		"a slow node reports an older release":   {traced: twice + ", C 1.25..1.5 released", want: second(3)},
		"an order is locked once":                {traced: "A 0..1 released"},
		"an order is retried after a crash":      {traced: "A 0..1 expired, B 2..3 released"},
		"only polling saw the first of two jobs": {polled: "A ~0..1 released", traced: "B 2..3 released"},
	} {
		l := newTestLog(t)
		l.polled(c.polled)
		l.traced(c.traced)
		got := l.Recurring(start)[loggedKey]
		if !got.Equal(c.want) {
			t.Errorf("%s: last released at %v, want %v", name, got, c.want)
		}
	}
}

func TestRecurringKeysAreBounded(t *testing.T) {
	for name, c := range map[string]struct {
		key  func(n int) string
		want int
	}{
		"a lock per user":    {func(n int) string { return fmt.Sprint("lock:user:", n) }, maxRecurringOfGroup},
		"many kinds of jobs": {func(n int) string { return "lock:" + wordFor(n) }, maxRecurring},
	} {
		l := newTestLog(t)
		for n := range 2 * maxRecurring {
			for _, s := range parseSeries(t, "A 0..1 released, B 2..3 released") {
				l.trace.Observe(c.key(n), nil, s.Hold, s.End)
			}
		}
		got := len(l.Recurring(start))
		if got != c.want {
			t.Errorf("%s: %d keys, want %d", name, got, c.want)
		}
	}
}

// wordFor returns a name that does not look like an ID.
func wordFor(n int) string {
	return strings.Map(func(digit rune) rune { return digit - '0' + 'k' }, fmt.Sprint(n))
}
