package tui

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	tea "github.com/charmbracelet/bubbletea"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/fn"
)

// The part of the screen helper that speaks the framework's language.

// send gives a message to the app and carries out what comes of it.
func (s *testScreen) send(msg tea.Msg) {
	var c tea.Cmd
	if f := s.app.fleet; f != nil {
		_, c = f.Update(msg)
		s.app = f.focus
	} else {
		_, c = s.app.Update(msg)
	}
	if s.app.asking() {
		s.view() // as the framework does; the dialog arms only for what was drawn
	}
	s.run(c)
}

// run carries out a command and gives its message back, until nothing is left
// to do.
func (s *testScreen) run(c tea.Cmd) {
	if c == nil {
		return
	}
	switch m := c().(type) {
	case nil:
	case tea.QuitMsg:
		s.quit = true
	case tea.BatchMsg:
		for _, c := range m {
			s.run(c)
		}
	default:
		if reflect.TypeOf(m).PkgPath() != reflect.TypeOf(tea.QuitMsg{}).PkgPath() { // not the framework's own
			s.send(m)
		}
	}
}

func (s *testScreen) resize(w, h int) { s.send(tea.WindowSizeMsg{Width: w, Height: h}) }

// load brings a snapshot.
func (s *testScreen) load(snap inspect.Snapshot) { s.send(timed{snapshotArrivedMsg{snap}, s.now}) }

func (s *testScreen) tick() { s.send(timed{tickedMsg{s.app.ticks}, s.now}) }

// press presses keys, far enough apart that none is taken for noise.
func (s *testScreen) press(names ...string) {
	for _, n := range names {
		s.now = s.now.Add(500 * time.Millisecond)
		s.pressNow(n)
	}
}

func (s *testScreen) pressNow(name string) {
	k := draw.Key{Name: name, At: s.now}
	if len([]rune(name)) == 1 {
		k.Typed = name
	}
	s.send(keyPressedMsg{k})
}

func (s *testScreen) view() string { return s.app.View() }

func (s *testScreen) lines() []string { return strings.Split(s.view(), "\n") }

// confirmationWord is what the release dialog asks to be typed.
func (s *testScreen) confirmationWord() string {
	s.t.Helper()
	found := regexp.MustCompile(`Type "(.+)" to confirm:`).FindStringSubmatch(s.view())
	if found == nil {
		s.t.Fatalf("no word is asked for:\n%s", s.view())
	}
	return found[1]
}

// mustHaveReleased checks the tokens of all plans that were executed.
func (s *testScreen) mustHaveReleased(tokens ...string) {
	s.t.Helper()
	if got := fn.Map(s.source.executed, func(p inspect.Plan) string { return p.Token }); !slices.Equal(got, tokens) {
		s.t.Errorf("released %q, want %q", got, tokens)
	}
}
