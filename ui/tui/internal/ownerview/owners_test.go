package ownerview

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/tuitest"
)

func TestOwnersAreCounted(t *testing.T) {
	a := tuitest.LockOf("lock:a", "hhh", inspect.Held, time.Second)
	b := tuitest.LockOf("lock:b", "hoo", inspect.Split, time.Second)
	b.HeldSince = tuitest.Ago(time.Hour)
	b.HeldIsMinimum = true
	nobody := tuitest.LockOf("lock:c", "hhh", inspect.Held, time.Second)
	nobody.Owners[0].Name, nobody.Owners[0].Host = "", ""
	gone := tuitest.LockOf("lock:d", "fff", inspect.Expired, 0)
	was := tuitest.LockOf("lock:e", "uuu", inspect.Unknown, time.Second)
	was.Owners = []inspect.Owner{{Token: tuitest.TokenA, Name: "worker-7f9c:4411"}}
	twice := tuitest.LockOf("lock:f", "hhh", inspect.Held, time.Second)
	twice.Owners = append(twice.Owners, twice.Owners[0])
	locks := tuitest.Refs(a, b, nobody, gone, was, twice)
	var got []string
	for _, g := range groupOwners(locks, false) {
		got = append(got, fmt.Sprintf("%s: %d, holds %d, copies %d, trouble %d", g.name, len(g.locks), g.held, g.copies, g.troubled))
	}
	want := []string{"worker-7f9c:4411: 3, holds 2, copies 1, trouble 1", "api-2:88: 1, holds 0, copies 1, trouble 1", ": 1, holds 1, copies 0, trouble 0"}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	g := groupOwners(locks, false)[0]
	if got := g.oldest.Cell(tuitest.Now, false, true); got != "≥1h00m" {
		t.Errorf("oldest %s", got)
	}
}

func TestOwnersByHost(t *testing.T) {
	var locks []inspect.Lock
	for i := range 4 {
		l := tuitest.LockOf(fmt.Sprintf("lock:%d", i), "hhh", inspect.Held, time.Second)
		l.Owners[0].Name, l.Owners[0].Host = fmt.Sprintf("web-%d:%d", i%2, i), fmt.Sprintf("web-%d", i%2)
		locks = append(locks, l)
	}
	v := &View{}
	v.Resize(screen.NewLayout(120, 36, false))
	snap := inspect.Snapshot{Locks: tuitest.Refs(locks...)}
	v.Load(&snap, tuitest.Now)()()
	if len(v.rows) != 4 {
		t.Errorf("%d owners", len(v.rows))
	}
	v.ToggleHosts()
	v.Load(&snap, tuitest.Now)()()
	if len(v.rows) != 2 || v.rows[0].name != "web-0" || len(v.rows[0].locks) != 2 {
		t.Errorf("by host %+v", v.rows)
	}
	late := v.Load(&snap, tuitest.Now)()
	v.ToggleHosts()
	late()
	if len(v.rows) != 0 {
		t.Errorf("rows by host came after it was turned back: %+v", v.rows)
	}
}

// The filter of an owner leaves that owner's locks, whatever it is called.
func TestOwnerFilterFindsItsLocks(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		l := tuitest.LockOf("k", "hhh", inspect.Held, time.Second)
		l.Owners[0].Name = tuitest.Hostile().Draw(rt, "name")
		for _, g := range groupOwners(tuitest.Refs(l), false) {
			if f := filter.Parse(g.filter()); !f.Empty() && !f.MatchLock(&l) {
				rt.Fatalf("%q does not find %q", g.filter(), l.Owners[0].Name)
			}
		}
	})
}
