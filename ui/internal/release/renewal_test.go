package release

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestRenewalWait(t *testing.T) {
	for _, c := range []struct{ ttl, idle, want time.Duration }{
		{10 * time.Second, 0, 9 * time.Second},
		{time.Hour, 0, maxRenewalWait},
		{time.Hour, time.Minute, 0},
		{10 * time.Second, 11200 * time.Millisecond, 8 * time.Second},
	} {
		now := time.Now()
		l := &inspect.Lock{Owners: []inspect.Owner{{Token: "t", Expiry: inspect.Expiry{At: now.Add(c.ttl)}}}, Idle: inspect.Known(c.idle)}
		got := RenewalWait(l, "t", now)
		if got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestIsRenewed(t *testing.T) {
	s := stored{key: "a", token: unique, expires: start.Add(time.Hour)}
	shared := func(l *inspect.Lock) {
		l.Shared, l.Owners = true, append(l.Owners, inspect.Owner{Token: otherUnique, Holds: true, Votes: []string{"n1"}})
	}
	withDeadline := func(l *inspect.Lock) { l.Owners[0].Until = s.expires }
	extended := s
	extended.expires = s.expires.Add(time.Second)
	for name, c := range map[string]struct {
		before, later        *inspect.Lock
		renewed, byAnyHolder bool
	}{
		"unchanged":        {s.read(start), s.read(start), false, false},
		"renewed":          {s.read(start), extended.read(start), true, false},
		"shared before":    {with(s.read(start), shared), extended.read(start), true, true},
		"shared later":     {s.read(start), with(extended.read(start), shared), true, true},
		"its own deadline": {with(with(s.read(start), shared), withDeadline), extended.read(start), true, false},
	} {
		renewed, byAnyHolder := IsRenewed(c.before, c.later, unique)
		if renewed != c.renewed || byAnyHolder != c.byAnyHolder {
			t.Errorf("%s: %v, %v", name, renewed, byAnyHolder)
		}
	}
}
