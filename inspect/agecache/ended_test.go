package agecache

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestTheSavedAgeOfAReusableTokenEndsWithItsHold(t *testing.T) {
	const s = time.Second
	never := inspect.Expiry{Never: true}
	held := func(token string, isAcquisitionSeen bool) func(time.Time) *inspect.Lock {
		return func(now time.Time) *inspect.Lock {
			l := heldLock(token, now, never)
			l.State, l.HeldIsMinimum, l.Idle = inspect.Held, !isAcquisitionSeen, inspect.Known[time.Duration](0)
			return l
		}
	}
	without := func(state inspect.State) func(time.Time) *inspect.Lock {
		return func(time.Time) *inspect.Lock { return &inspect.Lock{ID: inspect.ID{Key: "lock:a"}, State: state} }
	}
	for name, c := range map[string]struct {
		between       func(time.Time) *inspect.Lock // what another run sees
		byWatch       bool
		before, after time.Duration // that run
		want          bool
	}{
		"seen a moment ago":        {after: 10 * s, want: true},
		"seen again and again":     {between: held(randomToken, false), before: 30 * s, after: 30 * s, want: true},
		"unreadable":               {between: without(inspect.Unknown), before: s, after: s, want: true},
		"seen free":                {between: without(inspect.Expired), before: s, after: s},
		"seen with another holder": {between: held("0f8fad5b-d9cb-469f-a165-70867728950e", false), before: s, after: s},
		"seen acquired again":      {between: held(randomToken, true), byWatch: true, before: s, after: s},
	} {
		dir, first := t.TempDir(), time.Unix(1_800_000_000, 0)
		now := first
		open := func() *Cache { return Open(dir, []string{"a"}, func() time.Time { return now }) }
		record := func(l *inspect.Lock) {
			ages := open()
			ages.Record(now, []*inspect.Lock{l})
			if err := ages.Save(); err != nil {
				t.Fatal(err)
			}
		}
		l := heldLock(randomToken, now.Add(-time.Hour), never)
		record(l)
		now = now.Add(c.before)
		if c.byWatch {
			open().Share(inspect.Snapshot{At: now, Locks: []*inspect.Lock{c.between(now)}})
		} else if c.between != nil {
			record(c.between(now))
		}
		now = now.Add(c.after)
		own, _ := open().Since(l.ID, randomToken, never, now)
		if own.Equal(l.HeldSince) != c.want {
			t.Errorf("%s: the age counts from %v", name, own)
		}
	}
}

func TestTheLiveViewReleasesByNoAgeFromBeforeAnotherExpiry(t *testing.T) {
	for moved, keepsAge := range map[time.Duration]bool{0: true, time.Minute: false} {
		now := time.Unix(1_800_000_000, 0)
		ages := Open(t.TempDir(), []string{"a"}, func() time.Time { return now })
		began := now.Add(-time.Hour)
		ends := now.Add(time.Hour)
		ages.Record(now, []*inspect.Lock{heldLock(randomToken, began, inspect.Expiry{At: ends})})
		now = now.Add(time.Minute)
		read := []*inspect.Lock{heldLock(randomToken, began, inspect.Expiry{At: ends.Add(moved)})}
		ages.MarkReleasing()
		ages.Record(now, read)
		age := ages.ForRelease(now, read)[0].ProvenAge(now).AtLeast
		if (age == now.Sub(began)) != keepsAge || !read[0].HeldSince.Equal(began) {
			t.Errorf("with an expiry that is %s later, the age is %v", moved, age)
		}
	}
}
