package release

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

func TestTheShortfallOfALockThatLooksOldEnough(t *testing.T) {
	const limit = 10 * time.Minute
	estimated := func(l *inspect.Lock) { l.EstimatedSince = start.Add(-time.Hour) }
	justAccessed := func(token string, ttl time.Duration) *inspect.Lock {
		return with(stored{key: "a", token: token, expires: start.Add(ttl)}.read(start), estimated)
	}
	renews := func(l *inspect.Lock) { l.Renewals, l.LastRenewal, l.RenewalPeriod = 2, start, time.Minute }
	byWatch := Shortfall{HeldFor: limit, CanWatch: true}
	for name, c := range map[string]struct {
		lock *inspect.Lock
		want Shortfall // zero if it does not look old
	}{
		"unique":                   {idleForAnHour(replyWithTTL(unique)), byWatch},
		"unique, with waiters":     {justAccessed(unique, time.Hour), byWatch},
		"a constant":               {idleForAnHour(replyWithTTL(constant)), byWatch},
		"a library's hash":         {idleForAnHour(redissonReply()), byWatch},
		"a constant with waiters":  {justAccessed(constant, time.Hour), byWatch},
		"a constant without a TTL": {idleForAnHour(replyWithoutTTL(dialect.Text("a", constant))), byWatch},
		"it expires first":         {lock: justAccessed(unique, limit/2)},
		"it is renewed":            {lock: with(justAccessed(unique, time.Hour), renews)},
		"nothing shows its age":    {lock: stored{key: "a", token: unique}.read(start)},
		"it looks young":           {lock: stored{key: "a", token: unique, idle: limit / 2}.read(start)},
	} {
		conditions := Conditions{HeldFor: limit, List: true}
		why := conditions.Check(c.lock, c.lock.Owners[0], start)
		got, looksOld := conditions.Shortfall(c.lock, nil, why, start)
		if got != c.want || looksOld != (c.want != Shortfall{}) {
			t.Errorf("%s: %+v, looks old: %t", name, got, looksOld)
		}
	}
}
