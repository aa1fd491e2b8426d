package holds

import "testing"

func TestWhatTheTraceOfASecondNodeChanges(t *testing.T) {
	for name, c := range map[string]struct {
		first, second string
		retracts      bool
		want          string
	}{
		"only the failed node saw a renewal":      {first: "A 0.. renewed", second: "A ~3..", want: "A 0.. renewed"},
		"only the next node sees a renewal":       {first: "A 0..", second: "A ~3.. renewed", want: "A 0.. renewed"},
		"the release did not reach the next node": {first: "A 0..5 released", second: "A ~3..", want: "A 0..5 released"},
		"the next node had refused the attempt":   {first: "A 0..", second: "A 0..", retracts: true, want: "A 0.."},
	} {
		l := newTestLog(t)
		l.traced(c.first)
		next := l.NewTrace()
		r := next.Observe(loggedKey, nil, parseHold(t, c.second), second(6))
		if c.retracts {
			next.Retract(loggedKey, r)
		}
		got := l.History(loggedKey)
		if len(got) != 1 || got[0] != parseHold(t, c.want) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
