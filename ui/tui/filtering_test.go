package tui

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	tea "github.com/charmbracelet/bubbletea"
	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/ui/tui/internal/filter"
)

// arrives brings text as the framework does, typed in one piece or pasted.
func (s *testScreen) arrives(text string, pasted bool) {
	s.send(pressed(tea.KeyMsg{Type: tea.KeyRunes, Runes: []rune(text), Paste: pasted}, s.now))
}

func (s *testScreen) filterWith(text string) {
	s.press("/")
	s.arrives(text, false)
	s.press("enter")
}

func TestFilterTakesWhatPeopleType(t *testing.T) {
	keys := []string{"lock:orders:1", "lock:orders:12", "lock:a b", "lock:CAFÉ", "job:ΟΔΟΣ", "lock:x[1]", "state:\n\xff"}
	for typed, want := range map[string]string{
		"lock:orders:*": "01", "orders:?": "0", "*:12": "1", "!LOCK:*": "46", "lock:orders:*,job:*": "014", "orders:[0-9]": "0", "rders:*": "",
		"orders:[1,3],job:*": "04",
		"'lock:orders:*'":    "01", "“lock:orders:*”": "01", "x[1]": "5", "lock:caf*é": "3",
		"state: held": "0123456", "STATE:  split": "", "!state: held": "", "state: owner:worker café": "3", "state: !lock": "46",
		`"lock:a b"`: "2", `'a b'`: "2", `"lock:a `: "2", `!"a b" lock`: "0135", `"b a"`: "", `"state:\n\xff"`: "6",
		"café": "3", "οδος": "4", "café\u00a0lock": "3", "owner:work*:4411 node:n* job": "4",
	} {
		got := ""
		for i, key := range keys {
			if filter.Parse(typed).MatchLock(new(lockOf(key, "h", inspect.Held, time.Minute))) {
				got += fmt.Sprint(i)
			}
		}
		if got != want {
			t.Errorf("%s leaves the keys %q, want %q", typed, got, want)
		}
	}
}

func TestFilterKnowsBlockingAndSilent(t *testing.T) {
	snap := incident()
	for _, word := range filter.SignWords {
		want := slices.DeleteFunc(slices.Clone(snap.Locks), func(l *inspect.Lock) bool { return !l.Is(word, snap.At) })
		s := loaded(t, 120, 36, Config{Filter: "state:" + word})
		if got := s.app.locks.Length(); got != len(want) || word == "blocking" && got == 0 {
			t.Errorf("%d locks are %s, want %d", got, word, len(want))
		}
		s.mustNotShow("no such")
	}
}

func TestEveryListHasAFilter(t *testing.T) {
	for _, c := range []struct {
		view, typed, stays string
		rows               int
	}{
		{"1", "orders:*", "us-east", 2}, {"3", "lock:cart:*", "88120", 2},
		{"2", "redis-d", "redis-d.prod", 1}, {"2", "state: down", "redis-c.prod", 1}, {"2", "is:problem", "redis-e.prod", 2},
		{"6", "clock", "The clock on n5", 1}, {"6", "billing", "no TTL", 1}, {"6", "high !split", "evicts any key", 2},
		{"?", "waiters", "w F2 F3", -1},
	} {
		t.Run(c.view+c.typed, func(t *testing.T) {
			s := loaded(t, 80, 24, Config{})
			s.press(c.view)
			view, all := s.app.view, s.app.pane().Length()
			s.filterWith(c.typed)
			s.load(incident())
			s.press("G")
			s.mustShow("filter: "+c.typed, c.stays)
			if got := s.app.pane().Length(); c.rows >= 0 && got != c.rows {
				t.Errorf("%d rows, want %d:\n%s", got, c.rows, s.view())
			}
			s.filterWith(" sqs-queue")
			s.mustShow("match the filter", "esc to clear the filter")
			s.press("esc")
			s.mustNotShow("filter:")
			if s.app.view != view || s.app.pane().Length() != all {
				t.Errorf("esc does not bring all rows back:\n%s", s.view())
			}
		})
	}
}

func TestFilteredNodesLeadToTheRightNode(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	s.press("2")
	s.filterWith("n4")
	if addr, _, _ := s.app.rowName(); addr != "redis-d.prod:6379" {
		t.Errorf("y copies %q", addr)
	}
	s.press("6", "enter")
	if name, _ := s.app.nodes.Selected(); name != "n5" {
		t.Errorf("a finding about n5 leads to %q", name)
	}
	s.press("1", "enter", "/")
	s.mustShow("nothing to filter here")
}

func TestTextIsNeverACommand(t *testing.T) {
	letters := []rune(strings.Join(everyKey(), "") + `"'*\`)
	rapid.Check(t, func(rt *rapid.T) {
		var s *testScreen
		if kind := rapid.IntRange(0, 3).Draw(rt, "kind"); kind == 3 {
			s, _ = replayed(t)
		} else {
			s = loaded(t, 80, 24, []Config{{}, {Lab: &fakeLab{status: demoStatus()}}, {Tour: &fakeTour{status: tourStatus()}}}[kind])
		}
		a := s.app
		state := func() string {
			return fmt.Sprint(s.quit, a.view, a.paused, a.zoom, a.mouse, a.asking(), a.help != nil, a.menu, a.marks.Len(),
				a.locks.By, a.locks.Reverse, a.live.Interval, a.position, a.tour.Wanted)
		}
		typed := rapid.StringOfN(rapid.SampledFrom(letters), 1, 12, -1).Draw(rt, "text") + "q"
		opener, pasted := rapid.SampledFrom([]string{"/", "f4", ":"}).Draw(rt, "opener"), rapid.Bool().Draw(rt, "pasted")
		for _, way := range []string{"1", "2", "3", "4", "6", "1 enter", "1 e", "1 ?", "4 F"} {
			a.help, a.menu = nil, nil
			s.press(strings.Fields(way)...)
			before := state()
			s.arrives(typed, true)
			if state() != before {
				rt.Fatalf("after %s a paste turns %s into %s", way, before, state())
			}
			s.press(opener)
			before = state()
			s.arrives(typed, pasted)
			field := a.input
			if opener == ":" {
				field = a.line
			}
			if field == nil || field.Text != typed {
				rt.Fatalf("after %s the field is %+v", way, field)
			}
			s.resize(20, 5) // a window may shrink under the typing hand
			s.arrives(typed, pasted)
			s.resize(80, 24)
			s.press("esc")
			if state() != before {
				rt.Fatalf("after %s text turns %s into %s", way, before, state())
			}
		}
	})
}

func TestTextInADialogIsNoCommand(t *testing.T) {
	s := loaded(t, 80, 24, Config{})
	s.press("X") // asks which owner, and q would close that
	s.filterWith("sqs-queue")
	s.mustShow("filter: sqs-queue")
	s.press("esc")
	s.filterWith("reindex")
	s.press("X")
	s.resize(40, 10)
	s.press("q")
	s.mustShow("ctrl+c quits")
	if s.quit {
		t.Error("a letter has quit the program")
	}
}
