package tui

import (
	"slices"
	"testing"

	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/screen"
)

// offers reports whether the key line has a key that is not dimmed.
func (s *testScreen) offers(word text.Safe) bool {
	return slices.ContainsFunc(s.app.keyHints(), func(h screen.Hint) bool { return h.Word == word && !h.Off })
}

func TestKeysKeepTheirPlacesWhileALockComesAndGoes(t *testing.T) {
	free := sampledLock(nil)
	free.Locks[0].State = inspect.Expired
	free.Locks[0].GoneAt = t0
	for _, w := range []int{80, 120, 200} {
		s := newScreen(t, w, 36, plain, Config{})
		s.load(sampledLock(nil))
		s.press("j")
		want := s.lineWith("X release")
		for _, snap := range []inspect.Snapshot{free, nothing()} {
			s.load(snap)
			s.mustShow(want)
			if s.offers("mark") {
				t.Error("the key that marks a held lock is not dimmed")
			}
		}
	}
}

func TestWNamesTheTraceIfWaitersAreUnknown(t *testing.T) {
	s := newScreen(t, 80, 24, plain, traceable(new([][]string)))
	s.load(sampledLock(nil))
	s.press("w")
	s.mustShow("waiters unknown for 1 held lock", "Press o to trace the waiters")
	s.mustNotShow("No locks match")
}
