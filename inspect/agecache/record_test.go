package agecache

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestAnUndoIsNoRenewal(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	dir := t.TempDir()
	open := func() *Cache { return Open(dir, []string{"a"}, func() time.Time { return now }) }
	l := heldLock(randomToken, now.Add(-time.Minute), inspect.Expiry{At: now.Add(time.Hour)})
	view := open()
	for _, step := range []func(){
		func() { view.Record(now, []*inspect.Lock{l}) },
		func() { view.Forget(l.ID, randomToken) },
		func() { view.Record(now, []*inspect.Lock{l}) },
	} {
		step()
		if err := view.Save(); err != nil {
			t.Fatal(err)
		}
		now = now.Add(3 * time.Second)
	}

	later := open()
	later.MarkPolling()
	last, _ := later.RenewedBefore(l.ID, randomToken, l.Expiry)
	since, _ := later.Since(l.ID, randomToken, l.Expiry, time.Time{})
	if !last.IsZero() || !since.Equal(l.HeldSince) {
		t.Errorf("renewed at %v and held since %v, want no renewal since %v", last, since, l.HeldSince)
	}
}
