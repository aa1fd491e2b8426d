package release

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestRenewalWait(t *testing.T) {
	seen := func(ttl, seenFor time.Duration) *inspect.Lock {
		return stored{"a", unique, start.Add(ttl), seenFor}.read(start)
	}
	for name, c := range map[string]struct {
		lock *inspect.Lock
		want time.Duration
	}{
		"a short TTL":           {seen(10*time.Second, 0), 9 * time.Second},
		"a long TTL":            {seen(time.Hour, 0), maxRenewalWait},
		"seen for long":         {seen(time.Hour, time.Minute), 0},
		"seen for half of it":   {seen(10*time.Second, 10*time.Second), 8 * time.Second},
		"only an idle time":     {idleForAnHour(replyWithTTL(unique)), maxRenewalWait},
		"only an earlier grant": {grantedAnHourAgo(unique), maxRenewalWait},
	} {
		got := RenewalWait(c.lock, unique, start)
		if got != c.want {
			t.Errorf("%s: %v", name, got)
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

func TestAListByOwnerLeavesOutRenewedHolds(t *testing.T) {
	inAnHour, end := start.Add(time.Hour), start.Add(maxRenewalWait)
	lock := func(expires time.Time, idle time.Duration) *inspect.Lock {
		return stored{"a", "web-3", expires, idle}.read(start)
	}
	fresh := func() *inspect.Lock { return lock(inAnHour, 0) }
	extended := func() *inspect.Lock { return lock(inAnHour.Add(time.Minute), 0) }
	shared := func(l *inspect.Lock) { l.Owners = append(l.Owners, inspect.Owner{Token: "web-4", Holds: true}) }
	renews := func(l *inspect.Lock) { l.Renewals, l.LastRenewal, l.RenewalPeriod = 2, start, 10*time.Second }
	for name, c := range map[string]struct {
		first, then *inspect.Lock // then is nil if the lock need not be read again
		want        Reason
	}{
		"no TTL":                   {lock(time.Time{}, shortTime), lock(time.Time{}, shortTime), Selected},
		"no TTL, and just used":    {lock(time.Time{}, 0), lock(time.Time{}, 0), Selected},
		"seen for long":            {lock(inAnHour, time.Hour), nil, Selected},
		"known to renew":           {with(fresh(), renews), nil, Renewed},
		"a TTL that is shared":     {with(with(fresh(), renews), shared), nil, Selected},
		"another holder renews":    {with(stored{"a", "web-4", inAnHour, 0}.read(start), renews), stored{"a", "web-4", inAnHour, 0}.read(end), Selected},
		"dead, and just read":      {fresh(), fresh(), Selected},
		"renewed":                  {fresh(), extended(), Renewed},
		"old, and renewed":         {grantedAnHourAgo("web-3"), extended(), Renewed},
		"its value cannot be read": {fresh(), with(fresh(), func(l *inspect.Lock) { l.Owners = nil }), Selected},
		"extended by a new reader": {fresh(), with(extended(), shared), Selected},
		"released":                 {fresh(), stored{key: "a"}.read(end), Ended},
		"acquired by a waiter":     {fresh(), stored{"a", "web-4", inAnHour, 0}.read(end), Ended},
		"perhaps on a silent node": {fresh(), with(stored{"a", "web-4", inAnHour, 0}.read(end), func(l *inspect.Lock) { l.Votes.Unreachable = 1 }), Selected},
	} {
		var w Watch
		got := w.AddOwned(c.first, "web-3", nil, start)
		w.Read(nil, start.Add(minOwnerWait))
		if w.Done() != (c.then == nil) {
			t.Fatalf("%s: it is watched until %v", name, w.End())
		}
		if c.then != nil {
			w.Read([]*inspect.Lock{c.then}, end)
			got = reasonOf(&w, "a")
		}
		if got != c.want {
			t.Errorf("%s: reason %d, want %d", name, got, c.want)
		}
	}
}

func TestEachPermitOfAnOwnerHasItsOwnReason(t *testing.T) {
	permits := func(extension time.Duration) *inspect.Lock {
		l := stored{key: "a", token: unique}.read(start)
		l.Owners = nil
		for token, until := range map[string]time.Time{"dead": start.Add(time.Hour), "running": start.Add(time.Hour + extension)} {
			l.Owners = append(l.Owners, inspect.Owner{Token: token, Holds: true, Until: until, Expiry: inspect.Expiry{At: until}})
		}
		return l
	}
	var w Watch
	w.AddOwned(permits(0), "dead", nil, start)
	w.AddOwned(permits(0), "running", nil, start)
	for range 2 {
		w.Read([]*inspect.Lock{permits(time.Minute)}, start.Add(maxRenewalWait))
	}
	dead, _ := w.EvidenceOf("a", "dead")
	running, _ := w.EvidenceOf("a", "running")
	_, hasOther := w.EvidenceOf("a", "other")
	if dead.LeftOut != OwnerRunning || running.LeftOut != Renewed || hasOther {
		t.Errorf("%+v, %+v, %v", dead, running, hasOther)
	}
}

func TestAnOldHoldMayExpireWhileOthersAreWatched(t *testing.T) {
	var w Watch
	w.AddOwned(stored{"a", "web-3", start.Add(5 * time.Second), time.Hour}.read(start), "web-3", nil, start)
	if w.End().Sub(start) != 2500*time.Millisecond || reasonOf(&w, "a") != Selected {
		t.Fatalf("on its own it is watched until %v", w.End())
	}
	end := start.Add(maxRenewalWait)
	w.Read([]*inspect.Lock{stored{key: "a"}.read(end)}, end)
	if reasonOf(&w, "a") != Ended {
		t.Errorf("reason %d", reasonOf(&w, "a"))
	}
}

func TestMayRenewLater(t *testing.T) {
	for lock, want := range map[stored]bool{
		{"short TTL", unique, start.Add(time.Minute), 0}:            false,
		{"long TTL", unique, start.Add(3 * time.Minute), 0}:         true,
		{"not due", unique, start.Add(time.Hour), 10 * time.Minute}: true,
		{"renewal missed", unique, start.Add(time.Hour), time.Hour}: false,
		{"no TTL", unique, time.Time{}, 0}:                          false,
	} {
		if MayRenewLater(lock.read(start), unique, start) != want {
			t.Errorf("%s: want %v", lock.key, want)
		}
	}
}
