package tui

import (
	"fmt"
	"strings"
	"testing"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/ui/tui/internal/screen"
)

func TestShortScreens(t *testing.T) {
	t.Parallel()
	for _, size := range [][2]int{{160, 12}, {screen.MinWidth, screen.MinHeight}} {
		t.Run(fmt.Sprintf("%dx%d", size[0], size[1]), func(t *testing.T) {
			var all strings.Builder
			for _, keys := range []string{"1", "enter", "2", "3", "4", "?", "X", "j j X", "j m m X"} {
				s := loaded(t, size[0], size[1], Config{Env: "PROD"})
				s.press(strings.Fields(keys)...)
				checkScreen(t, s.view(), size[0], size[1])
				fmt.Fprintf(&all, "keys: %s\n%s\n\n", keys, s.maskedView())
			}
			golden.RequireEqual(t, all.String())
		})
	}
}

func TestEachListShowsItsSelectedRowOnAShortScreen(t *testing.T) {
	t.Parallel()
	for h := screen.MinHeight; h < screen.FullHeight; h++ {
		several, _ := showing(t, 80, h, incident(), incident(), incident())
		for _, s := range []*testScreen{loaded(t, 80, h, Config{}), several} {
			for _, key := range []string{"1", "3", "4", "2"} {
				s.press(key, "j", "j")
				checkScreen(t, s.view(), 80, h)
				s.mustShow("\n> ")
			}
		}
	}
}

func TestAShortScreenHasThePanelOnlyIfTheTableLeavesRoom(t *testing.T) {
	t.Parallel()
	s := loaded(t, 160, 12, Config{})
	s.mustShow("1-6 of 11")
	s.mustNotShow(" action ")
	s.app.setFilter("reindex")
	s.mustShow(" action ")
}

func TestAReleaseShowsItsWarningsAndResultAtEveryHeight(t *testing.T) {
	t.Parallel()
	for _, w := range []int{screen.MinWidth, 80, 160} {
		for h := screen.MinHeight; h <= 30; h += labtest.QuickSize(7, 1) {
			s := loaded(t, w, h, Config{})
			s.source.result = inspect.Result{Outcome: inspect.OutReleased, Freed: true}
			s.press("j", "j", "X")
			pages := s.view()
			for i := 0; i < 20 && !strings.Contains(pages, "to confirm:"); i++ {
				s.press("pgdown")
				pages += s.view()
			}
			for _, fact := range []string{"lock:search:reindex", "idx-3:991", "6 waiters", "n3 is unreachable"} {
				if !strings.Contains(pages, fact) {
					t.Fatalf("%dx%d: no page has %q:\n%s", w, h, fact, pages)
				}
			}

			s.press(strings.Split("release", "")...)
			s.mustShow("enter to release")
			if strings.Count(s.view(), "does not stop the holder") != 1 {
				t.Fatalf("%dx%d: want the warning once:\n%s", w, h, s.view())
			}
			s.tick()
			s.press("enter")
			s.mustShow("Released", "The lock is free")
		}
	}
}
