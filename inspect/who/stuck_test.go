package who

import (
	"testing"

	"dlock/inspect"
)

func TestAnOutageDoesNotRefuteAStuckLock(t *testing.T) {
	held := polledLock("k", tokenA, 0, 3600)
	overdue := polledLock("k", tokenA, 0, 3600)
	overdue.Findings = []inspect.Finding{{ID: "overdue", Severity: inspect.Medium}}
	for name, c := range map[string]struct {
		later *inspect.Lock
		want  string
	}{
		"the alarm returns":    {overdue, `["1 overdue 50 likely "]`},
		"the alarm stays away": {held, `["1 overdue 50 withdrawn "]`},
	} {
		p := newPolled()
		observe(p, 50, overdue)
		observe(p, 51, &inspect.Lock{ID: held.ID, State: inspect.Unknown})
		observe(p, 56, held)
		observe(p, 120, c.later)
		got := listed(p.Join(Report{}, nil))
		if got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
