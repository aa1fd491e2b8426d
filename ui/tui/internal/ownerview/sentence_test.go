package ownerview

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

func TestNoRenewalsCoversOnlyTheObservedTime(t *testing.T) {
	for want, since := range map[string]time.Time{
		"1 lock, no renewals observed;":        tuitest.Ago(300 * time.Millisecond),
		"1 lock, no renewals observed in 5s;":  tuitest.Ago(5 * time.Second),
		"1 lock, no renewals observed in 47s;": tuitest.Ago(time.Hour),
		"no renewals observed;":                {},
	} {
		l := tuitest.LockOf("lock:a", "hhh", inspect.Held, time.Second)
		l.HeldSince = since
		s := tuitest.Fresh(3, l)
		sc := tuitest.ContextOf(&s, 80, 24)
		sc.Since = tuitest.Ago(47 * time.Second)
		var v View
		v.Load(&s, sc.Now)()()
		if got := v.foot(sc, 120); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLocksWithoutAKnownHolderAreNotOneHolders(t *testing.T) {
	a, b := tuitest.LockOf("lock:a", "hhh", inspect.Held, time.Second), tuitest.LockOf("lock:b", "hhh", inspect.Held, time.Second)
	a.Owners[0].Name, b.Owners[0].Name = "", ""
	a.HeldSince, b.HeldSince = time.Time{}, time.Time{}
	s := tuitest.Fresh(3, a, b)
	sc := tuitest.ContextOf(&s, 80, 24)
	var v View
	v.Load(&s, sc.Now)()()
	const sentence = "holder unknown for 2 locks, no renewals observed"
	for w, want := range map[int]string{60: sentence, 80: sentence + "; press enter to list"} {
		if got := strings.TrimSpace(v.foot(sc, w)); got != want {
			t.Errorf("in %d columns: %q, want %q", w, got, want)
		}
	}
}
