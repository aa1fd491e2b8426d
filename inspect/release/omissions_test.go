package release

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dlock/inspect"
)

func wantNamed(t *testing.T, named []Omitted, want ...string) {
	t.Helper()
	var keys []string
	for _, one := range named {
		keys = append(keys, one.Lock.ID.Key)
	}
	if !slices.Equal(keys, want) {
		t.Errorf("%q, want %q", keys, want)
	}
}

func TestOmissionsNameTheWantedLocksFirst(t *testing.T) {
	lock := func(key string, idle time.Duration) *inspect.Lock {
		return stored{key: key, token: unique, idle: idle}.read(start)
	}
	var o Omissions
	o.Add(lock("young", 0), Young)
	o.Add(lock("retried", 0), AgeUnproven)
	wantNamed(t, o.Undecided().Suggested()) // so far it looks like a new hold

	reused := new(inspect.Lock) // as by a Stream
	for n := range 100 {
		*reused = *lock(fmt.Sprint(n), time.Duration(n+1)*time.Minute)
		o.Add(reused, AgeUnproven)
	}
	before := o.Clone()
	o.Add(with(lock("queued", time.Hour), func(l *inspect.Lock) { l.Waiters = inspect.Known(2) }), ExpiresFirst)
	o.Update(lock("99", 0), AgeUnproven, true)
	wantNamed(t, before.Undecided().Named, "retried", "0", "1", "2", "3")
	wantNamed(t, o.Undecided().Named, "queued", "99", "retried", "0", "1")
	wantNamed(t, o.Undecided().Suggested(), "queued", "99")
	groups := o.ByReason()
	if len(groups) != 3 || groups[0].Why != ExpiresFirst || groups[1].Count != 101 || o.Undecided().Count != 102 {
		t.Errorf("%+v", groups)
	}
}

func TestNoReleaseIsSuggestedForAWantedHoldThatIsKnownToBeNew(t *testing.T) {
	l := stored{key: "a", token: unique}.read(start)
	l.Waiters = inspect.Known(2)
	l.HeldSince = start.Add(-2 * time.Second)
	var o Omissions
	o.Add(l, AgeUnproven)
	wantNamed(t, o.Undecided().Suggested())
}
