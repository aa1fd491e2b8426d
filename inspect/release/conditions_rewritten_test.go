package release

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
)

// renewedMemory is that of a live view, which has seen each hold for an hour.
type renewedMemory struct {
	judge.NoMemory
	renewed time.Time
}

func (renewedMemory) Since(inspect.ID, string, inspect.Expiry, time.Time) (own, word time.Time) {
	return start.Add(-time.Hour), start.Add(-time.Hour)
}

func (m renewedMemory) RenewedBefore(inspect.ID, string, inspect.Expiry) (time.Time, time.Duration) {
	return m.renewed, time.Second
}

func TestAnOverdueLockIsNotWatchedIfItsLastWriteMayHaveBegunAHoldWithinItsLimit(t *testing.T) {
	const limit = 5 * time.Minute
	for name, c := range map[string]struct {
		token string
		quiet time.Duration
		want  Reason
	}{
		"16 hex digits":         {"ee7cc5d0efebfea7", time.Minute, NotOverdue},
		"quiet past the limit":  {"ee7cc5d0efebfea7", 2 * limit, Selected},
		"a UUID":                {unique, time.Minute, Selected},
		"the name of a process": {"run-2:16403", time.Minute, Selected},
	} {
		rules := judge.Rules{
			Statements: judge.Statements{{Glob: "lock:a", MaxHold: limit}},
			Memory:     renewedMemory{renewed: start.Add(-c.quiet)},
		}
		l := classified(rules, "lock:a", replyWithTTL(c.token))
		got := Conditions{Overdue: true, HeldFor: limit, Watches: true}.Exclusion(l, nil, start)
		if !l.Overdue() || got != c.want {
			t.Errorf("%s: %s, and the reason is %v", name, l.Status(), got)
		}
	}
}
