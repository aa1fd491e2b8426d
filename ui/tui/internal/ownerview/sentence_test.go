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
		if got := string(v.sentence(sc)); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
