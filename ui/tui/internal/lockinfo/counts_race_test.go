package lockinfo_test

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

func TestARaceDoesNotChangeTheMargin(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*inspect.Lock)
		want   string
	}{
		{"a race", func(*inspect.Lock) {}, "tolerates 2 failures"},
		{"a long hold", func(l *inspect.Lock) { l.HeldSince = tuitest.Ago(time.Minute) }, "loses quorum"},
		{"an unknown age", func(l *inspect.Lock) { l.HeldIsMinimum = true }, "loses quorum"},
		{"an unused node", func(l *inspect.Lock) { l.Copies[4].ChangedAt = time.Time{} }, "loses quorum"},
		{"a lost vote", func(l *inspect.Lock) {
			l.History = []inspect.Event{{At: tuitest.Now, Kind: inspect.LostNode}}
		}, "loses quorum"},
	} {
		l := tuitest.LockOf("lock:a", "hhhhf", inspect.Held, time.Minute)
		l.HeldSince = tuitest.Ago(time.Second)
		l.Copies[4].ChangedAt = l.HeldSince
		c.change(&l)
		s := tuitest.Fresh(5)
		s.At = tuitest.Now
		s.Complete = true
		s.Locks = tuitest.Refs(l)
		got := tuitest.Count(&s, nil).Margin(&s)
		if !strings.Contains(string(got), c.want) {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
