package tui

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	tea "github.com/charmbracelet/bubbletea"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/tty"
)

func TestMailboxKeepsTheNewest(t *testing.T) {
	box := newMailbox()
	const n = 10_000
	var got uint64
	var wg sync.WaitGroup
	wg.Go(func() {
		for got < n {
			s := <-box
			if s.Seq <= got {
				t.Errorf("took %d after %d", s.Seq, got)
				return
			}
			got = s.Seq
		}
	})
	for i := range uint64(n) {
		box.put(inspect.Snapshot{Seq: i + 1})
	}
	wg.Wait()
	if len(box) > 0 {
		t.Fatal("something is left in the box")
	}
}

type flaky struct {
	*fakeSource
	errs []error
	n    int
}

func (f *flaky) Watch(ctx context.Context, _ func(inspect.Snapshot)) error {
	f.n++
	if f.n <= len(f.errs) {
		return f.errs[f.n-1]
	}
	<-ctx.Done()
	return ctx.Err()
}

func TestWatchIsTakenUpAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		f := &flaky{errs: []error{errBoom, errBoom}}
		var told []error
		done := make(chan struct{})
		go func() {
			watch(ctx, f, nil, func(err error) { told = append(told, err) })
			close(done)
		}()
		time.Sleep(time.Minute) // of the bubble's clock
		synctest.Wait()
		if f.n != 3 || len(told) != 2 {
			t.Errorf("watched %d times, told of %v", f.n, told)
		}
		cancel()
		<-done
		if len(told) != 2 {
			t.Errorf("the end by our own wish is told as a failure: %v", told)
		}
	})
	f := &flaky{errs: []error{nil}}
	var told int
	watch(context.Background(), f, nil, func(err error) {
		if err == nil {
			told++
		}
	})
	if f.n != 1 || told != 1 {
		t.Errorf("a source that has no more to tell: watched %d times, told %d times", f.n, told)
	}
}

func TestTrackerWaitsForWhatRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tr := newTracker()
		if !tr.begin() {
			t.Fatal("work may not begin")
		}
		start := time.Now()
		go func() {
			time.Sleep(3 * time.Second)
			tr.end()
		}()
		tr.wait(10 * time.Second)
		if d := time.Since(start); d != 3*time.Second {
			t.Errorf("waited %v", d)
		}
		if tr.begin() {
			t.Error("work begins after the end")
		}
		hang := newTracker()
		hang.begin()
		start = time.Now()
		hang.wait(10 * time.Second)
		if d := time.Since(start); d != 10*time.Second {
			t.Errorf("waited %v for work that never ends", d)
		}
	})
}

func TestStamp(t *testing.T) {
	var log bytes.Buffer
	f := stamp(func() time.Time { return t0 }, &log)
	keyOf := func(k tea.Key) draw.Key {
		m, ok := f(nil, tea.KeyMsg(k)).(keyPressedMsg)
		if !ok {
			t.Fatalf("%v is no key press", k)
		}
		return m.key
	}
	runes := func(s string) tea.Key { return tea.Key{Type: tea.KeyRunes, Runes: []rune(s)} }
	for _, c := range []struct {
		name string
		in   tea.Key
		want draw.Key
	}{
		{"a letter", runes("X"), draw.Key{Name: "X", Typed: "X"}},
		{"a name", tea.Key{Type: tea.KeyCtrlC}, draw.Key{Name: "ctrl+c"}},
		{"space", tea.Key{Type: tea.KeySpace, Runes: []rune(" ")}, draw.Key{Name: " ", Typed: " "}},
		{"a paste is text, not keys", tea.Key{Type: tea.KeyRunes, Runes: []rune("X"), Paste: true}, draw.Key{Typed: "X", Paste: true}},
		{"a paste's last newline", tea.Key{Type: tea.KeyRunes, Runes: []rune("a\nXq\r\n"), Paste: true}, draw.Key{Typed: "a\nXq", Paste: true}},
		{"alt types nothing", tea.Key{Type: tea.KeyRunes, Runes: []rune("x"), Alt: true}, draw.Key{Name: "alt+x"}},
	} {
		c.want.At = t0
		if got := keyOf(c.in); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
	burst, ok := f(nil, tea.KeyMsg(runes("Xé"))).(keysPressedMsg)
	if want := []draw.Key{{Name: "X", Typed: "X", At: t0}, {Name: "é", Typed: "é", At: t0}}; !ok || !slices.Equal(burst.keys, want) {
		t.Errorf("keys in one piece: %+v, want %+v", burst.keys, want)
	}
	if m, ok := f(nil, tea.MouseMsg{Button: tea.MouseButtonWheelUp, Action: tea.MouseActionPress}).(timed).msg.(wheelMsg); !ok || m.rows >= 0 {
		t.Errorf("wheel up: %+v", m)
	}
	if m := f(nil, tea.MouseMsg{Action: tea.MouseActionMotion}); m != nil {
		t.Errorf("a mere motion: %+v", m)
	}
	if size := (tea.WindowSizeMsg{Width: 1, Height: 2}); f(nil, size) != size {
		t.Error("the size does not pass")
	}
	if strings.Contains(log.String(), "Xq") || strings.Count(log.String(), "\n") != 10 {
		t.Errorf("the log is %q", log.String())
	}
}

func TestATerminalWithoutASizeGetsTheUsualOne(t *testing.T) {
	f := stamp(func() time.Time { return t0 }, nil)
	s := newScreen(t, 0, 0, look{}, Config{})
	s.load(incident())
	for _, c := range []struct{ reported, want tea.WindowSizeMsg }{
		{tea.WindowSizeMsg{}, tea.WindowSizeMsg{Width: 80, Height: 24}},
		{tea.WindowSizeMsg{Width: 100}, tea.WindowSizeMsg{Width: 100, Height: 24}},
		{tea.WindowSizeMsg{Width: 120, Height: 36}, tea.WindowSizeMsg{Width: 120, Height: 36}},
	} {
		s.send(f(nil, c.reported))
		lines := s.lines()
		if len(lines) != c.want.Height || len([]rune(lines[0])) != c.want.Width {
			t.Errorf("at %v:\n%s", c.reported, s.view())
		}
	}
}

// burst presses keys that came in one piece.
func (s *testScreen) burst(keys string) {
	s.now = s.now.Add(500 * time.Millisecond)
	s.send(pressed(tea.KeyMsg{Type: tea.KeyRunes, Runes: []rune(keys)}, s.now))
}

func TestKeysInOnePieceAreSingleKeys(t *testing.T) {
	s := loaded(t, 120, 36, Config{})
	s.burst("jjj")
	if s.app.locks.Cursor != 3 {
		t.Errorf("jjj moves by %d", s.app.locks.Cursor)
	}
	s.burst("21")
	if s.app.view != viewLocks {
		t.Errorf("21 leads to view %d", s.app.view)
	}
	s.burst("/us-east")
	s.mustShow("─ 1 "+ofAll(), "us-east")

	l := &fakeLab{status: demoStatus()}
	s = loaded(t, 120, 36, Config{Lab: l})
	s.burst("Fp2")
	if !slices.Equal(l.did, []string{"pause n2"}) {
		t.Errorf("Fp2 did %q", l.did)
	}
}

func TestEscInOnePieceWithTheNextKey(t *testing.T) {
	for name, c := range map[string]struct {
		second tea.Key
		did    func(a *App) bool
	}{
		"space": {tea.Key{Type: tea.KeySpace, Runes: []rune(" ")}, func(a *App) bool { return a.paused }},
		"2":     {tea.Key{Type: tea.KeyRunes, Runes: []rune("2")}, func(a *App) bool { return a.view == viewNodes }},
		"esc":   {tea.Key{Type: tea.KeyEscape}, func(a *App) bool { return a.view == viewLocks }},
	} {
		s := loaded(t, 120, 36, Config{})
		s.press("enter", "X")
		if !s.app.asking() {
			t.Fatal("no dialog")
		}
		c.second.Alt = true // what the framework makes of the two
		s.now = s.now.Add(2 * time.Second)
		s.send(pressed(tea.KeyMsg(c.second), s.now))
		if s.app.asking() || !c.did(s.app) {
			t.Errorf("esc and %s: the dialog is open: %v, view %d", name, s.app.asking(), s.app.view)
		}
	}
}

func TestPastePressesNothing(t *testing.T) {
	paste := func(s *testScreen, text string) {
		s.send(pressed(tea.KeyMsg{Type: tea.KeyRunes, Runes: []rune(text), Paste: true}, s.now))
	}
	s := loaded(t, 120, 36, Config{Lab: &fakeLab{status: demoStatus()}})
	for _, p := range []string{"X", "q", "2", "q\n", "?"} {
		paste(s, p)
	}
	if s.quit || s.app.asking() || s.app.help != nil || s.app.view != viewLocks {
		t.Fatal("a paste pressed a key")
	}
	s.press("1", "/")
	paste(s, "us-east\n")
	s.mustShow("─ 1 " + ofAll())
	if s.app.input == nil || s.app.input.Text != "us-east" {
		t.Fatalf("pasted %+v", s.app.input)
	}
}

func TestMouse(t *testing.T) {
	s := loaded(t, 120, 36, Config{Mouse: true})
	s.send(timed{clickMsg{20, 3 + 2 + 4}, s.now})
	if s.app.locks.Cursor != 4 {
		t.Fatalf("a click on the fifth row selects row %d", s.app.locks.Cursor+1)
	}
	s.send(timed{clickMsg{20, 0}, s.now})
	s.send(timed{clickMsg{20, 35}, s.now})
	s.send(timed{wheelMsg{3}, s.now})
	if s.app.locks.Cursor != 7 {
		t.Fatalf("the wheel moves to row %d", s.app.locks.Cursor+1)
	}
}

// stuckTerminal takes nothing until it is let go.
type stuckTerminal struct{ asked, free chan struct{} }

func (s stuckTerminal) Write(p []byte) (int, error) {
	select {
	case s.asked <- struct{}{}:
	default:
	}
	<-s.free
	return len(p), nil
}

func TestStuckTerminalHoldsUpNoEnd(t *testing.T) {
	t.Setenv("TERM", "xterm")
	defer func(d time.Duration) { leavePatience = d }(leavePatience)
	leavePatience = 20 * time.Millisecond
	keys, hand := io.Pipe()
	out := stuckTerminal{make(chan struct{}, 1), make(chan struct{})}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- Run(ctx, Config{Input: keys, Output: out}, &fakeSource{snap: incident()}) }()
	<-out.asked
	cancel()
	select {
	case err := <-ended:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(labtest.Patience):
		t.Error("it waits for the terminal")
	}
	hand.Close()
	close(out.free)
}

func TestCopyWritesOneSequence(t *testing.T) {
	var out bytes.Buffer
	w := &backend{out: tty.NewWriter(&out), now: func() time.Time { return t0 }}
	msg := w.copyText("a\x1b\nb", "it")()
	if out.String() != "\x1b]52;c;YRsKYg==\x07" {
		t.Fatalf("wrote %q", out.String())
	}
	if n := msg.(timed).msg.(noticedMsg).notice; n.bad || !strings.HasPrefix(string(n.text), "copied it") {
		t.Fatalf("says %+v", n)
	}
	w.out = failing{}
	if n := w.copyText("x", "it")().(timed).msg.(noticedMsg).notice; !n.bad {
		t.Fatalf("says %+v", n)
	}
}

type failing struct{}

func (failing) Write([]byte) (int, error) { return 0, errors.New("closed") }

func TestCopiedCommandsOnlyLook(t *testing.T) {
	got := lookCommands(&inspect.Lock{ID: inspect.ID{Key: "lock:a\nb c"}})
	if got != "PTTL \"lock:a\\nb c\"\nGET \"lock:a\\nb c\"\n" {
		t.Fatalf("%q", got)
	}
}

func TestCopiedCommandsFitTheTypeOfTheKey(t *testing.T) {
	for keyType, read := range map[string]string{
		"string": "GET k", "hash": "HSCAN k 0", "set": "SSCAN k 0", "zset": "ZRANGE k 0 99 WITHSCORES", "list": "LRANGE k 0 99",
	} {
		l := &inspect.Lock{ID: inspect.ID{Key: "k"}, Copies: []inspect.Copy{{Answer: inspect.AnswerFree}, {Answer: inspect.AnswerHeld, Type: keyType}}}
		if got := lookCommands(l); got != "PTTL k\n"+read+"\n" {
			t.Errorf("%s: copied %q, want %s", keyType, got, read)
		}
	}
}

func TestRunRefusesAnUnknownTheme(t *testing.T) {
	err := Run(context.Background(), Config{Theme: "solarized", Output: io.Discard, Input: strings.NewReader("")}, &fakeSource{})
	if err == nil || !strings.Contains(err.Error(), "solarized") {
		t.Fatalf("%v", err)
	}
}
