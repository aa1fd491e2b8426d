package tui

import (
	"slices"
	"testing"
)

func TestTheHelpOfTheTableBeginsWithFewKeysAndItsWords(t *testing.T) {
	s := loaded(t, 80, 24, Config{})
	s.press("?")
	s.mustShow("COMMON KEYS", "force-release a lock", "trace holders and waiters", "SPLIT", "HELD", "FREE")
	s.mustNotShow("next preset filter", "by waiters", "CONVOY")
	s.press("pgdown")
	s.mustShow("next preset filter")
}

func TestTheFirstPageOfTheHelpHasTheKeysOfItsScreen(t *testing.T) {
	for _, keys := range [][]string{{"g", "enter"}, {"2"}, {"3"}, {"4"}} {
		s := loaded(t, 80, 24, Config{})
		s.press(keys...)
		s.press("?")
		for _, b := range s.app.keys {
			if b.in&s.app.view != 0 && b.group != groupSort {
				s.mustShow(string(b.label))
			}
		}
		s.press("G")
		s.mustShow("/filter", "/table", "/lanes")
	}
}

func TestAReplayOffersNoRelease(t *testing.T) {
	s, _ := replayed(t)
	s.resize(120, 200)
	s.press("?")
	s.mustShow("play or pause")
	s.mustNotShow("force-release", "undo")
	if slices.Contains(s.app.options(""), "release") {
		t.Error("the command line offers a release")
	}
}
