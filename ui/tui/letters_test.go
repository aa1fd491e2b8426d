package tui

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"dlock/inspect"
)

func TestOwnersKeepTheirLettersWhenVotesChange(t *testing.T) {
	t.Parallel()
	before := lockOf("lock:pay", "hhoff", inspect.Split, time.Minute)
	after := lockOf("lock:pay", "fhoof", inspect.Split, time.Minute)
	slices.Reverse(after.Owners) // most votes first
	s := newScreen(t, 120, 60, plain, Config{})
	shows := func(patterns ...string) {
		t.Helper()
		for _, p := range patterns {
			if !regexp.MustCompile(p).MatchString(s.view()) {
				t.Fatalf("%s is not on the screen:\n%s", p, s.view())
			}
		}
	}
	s.load(onNodes(5, &before))
	shows(`holder A +worker-7f9c.*\n.*holder B +api-2`)
	s.source.snap = onNodes(5, &after)
	s.load(s.source.snap)
	shows(`holder A +worker-7f9c.*\n.*holder B +api-2`)
	s.press("g", "enter")
	shows(`HOLDER A +worker-7f9c`, `HOLDER B +api-2`)
	s.press("esc", "X")
	shows(`  A +worker-7f9c`, ` B +api-2`)
}
