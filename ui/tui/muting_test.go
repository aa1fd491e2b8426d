package tui

import (
	"slices"
	"testing"
)

func TestOnlyYConfirmsAMute(t *testing.T) {
	const question = "Mute lock:order:*, also in later runs?"
	for key, want := range map[string]bool{"y": true, "Y": true, "n": false, "I": false, "enter": false, "esc": false, "q": false} {
		isSaved := false
		s := groupedScreen(t, 80, 24, Config{SaveMuted: func([]string) error { isSaved = true; return nil }}, shop(1000, 0))
		s.press("G", "I")
		s.mustShow(question, "y mute", "n cancel")
		s.mustNotShow("group muted")
		s.press(key)
		s.mustNotShow(question)
		if isSaved != want || s.quit {
			t.Errorf("%s: saved %t, quit %t", key, isSaved, s.quit)
		}
	}
}

func TestAMuteIsOfTheGroupThatTheQuestionNamed(t *testing.T) {
	var saved []string
	s := groupedScreen(t, 80, 24, Config{SaveMuted: func(globs []string) error { saved = globs; return nil }}, shop(1000, 0))
	s.press("G", "I")
	s.app.onWheel(-100)
	s.press("y")
	if !slices.Equal(saved, []string{"lock:order:*"}) {
		t.Errorf("saved %q", saved)
	}
	s.press("G", "I")
	if len(saved) > 0 {
		t.Errorf("unmuting needs no confirmation, but %q is still saved", saved)
	}
}
