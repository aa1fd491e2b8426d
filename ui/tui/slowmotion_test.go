package tui

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/demo"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/screen"
)

// SlowMotion has three moments: the start, the first vote and the end.
func (l *fakeLab) SlowMotion(_ context.Context, fail bool) (demo.Seen, error) {
	const ms = time.Millisecond
	ok := func(node string, sent, done time.Duration) demo.Request {
		return demo.Request{Node: node, Sent: sent * ms, Done: done * ms, Result: "OK", Replied: true, OK: true}
	}
	lost := func(node string, sent time.Duration) demo.Request {
		return demo.Request{Node: node, Sent: sent * ms, Done: (sent + 100) * ms, Result: "timeout"}
	}
	a := demo.Acquisition{
		TTL: 10 * time.Second, Timeout: 100 * ms, Elapsed: 42 * ms, Drift: 102 * ms, Validity: 9856 * ms,
		Requests: []demo.Request{ok("n1", 0, 30), ok("n2", 0, 42), {Node: "n3", Done: ms, Result: "unreachable"}, ok("n4", 0, 36), lost("n5", 0)},
	}
	end := 100 * ms
	if fail {
		a.Requests[3], a.Elapsed, a.Validity, end = lost("n4", 0), 100*ms, 0, 200*ms
		a.Releases = []demo.Request{
			ok("n1", 100, 130), ok("n2", 100, 142), {Node: "n3", Sent: 100 * ms, Done: 101 * ms, Result: "unreachable"}, lost("n4", 100), lost("n5", 100),
		}
	}
	seen := demo.Seen{Lines: []string{"Requests sent.", "First vote received.", "Lock acquired."}}
	for _, a.Shown = range []time.Duration{0, 30 * ms, end} {
		a.Decided = a.Shown == end
		seen.Moments = append(seen.Moments, demo.Moment{Resource: "slow-motion", Need: 3, Acquisition: new(a)})
	}
	return seen, l.err
}

func slowMotionScreen(t *testing.T, w, h int) (*testScreen, *fakeLab) {
	l := &fakeLab{status: demoKilled(1)}
	s := newScreen(t, w, h, plain, Config{Title: "demo", Lab: l})
	s.load(incident())
	s.tick()
	s.press("a")
	return s, l
}

func TestSlowMotionScreens(t *testing.T) {
	for _, size := range [][2]int{{60, 16}, {80, 24}, {120, 36}} {
		t.Run(fmt.Sprintf("%dx%d", size[0], size[1]), func(t *testing.T) {
			s, _ := slowMotionScreen(t, size[0], size[1])
			var all strings.Builder
			for _, keys := range []string{"right", "right", "f G"} {
				s.press(strings.Fields(keys)...)
				all.WriteString(s.view() + "\n")
			}
			golden.RequireEqual(t, all.String())
		})
	}
}

func TestSlowMotionPlaysPausesAndSteps(t *testing.T) {
	s, l := slowMotionScreen(t, 80, 24)
	play := func() {
		for range 10 {
			s.now = s.now.Add(time.Second)
			s.tick()
			s.view()
		}
	}
	s.mustShow("Faults: kill n3.", "event 1 of 3", "0 of 5")
	s.press(" ")
	play()
	s.mustShow("PAUSED", "event 1 of 3")
	s.press("right")
	s.mustShow("event 2 of 3", "OK after 30 ms", "1 of 5")
	s.mustNotShow("42 ms", "9,856")
	s.press("left", " ")
	play()
	s.mustShow("event 3 of 3", "3 of 5: quorum", "validity = TTL 10,000 − elapsed 42 − drift 102 = 9,856 ms")
	for _, w := range []int{60, 99, 100, 200} {
		for h := screen.MinHeight; h < 45; h++ {
			s.resize(w, h)
			s.mustShow("n1", "Lock acquired.")
			if h >= 12 {
				s.mustShow("n5", "9,856 ms")
			}
			for _, line := range s.lines() {
				if text.AnsiWidth(line) != w {
					t.Fatalf("a line is not %d wide:\n%s", w, s.view())
				}
			}
		}
	}
	l.err = errBoom
	s.press("a")
	s.mustShow("Cannot record the attempt: boom")
	s.press("esc")
	s.mustShow("Explanation")
}

func TestSlowMotionAnnouncesAVoteOnceItIsCounted(t *testing.T) {
	s, _ := slowMotionScreen(t, 80, 24)
	for range 60 {
		s.now = s.now.Add(200 * time.Millisecond)
		s.tick()
		view := s.view()
		if strings.Contains(view, "First vote received.") && strings.Contains(view, "0 of 5") ||
			strings.Contains(view, "Lock acquired.") && !strings.Contains(view, "3 of 5: quorum") {
			t.Fatalf("the text is ahead of the counter:\n%s", view)
		}
	}
	s.mustShow("Lock acquired.")
}

func TestTheDemoLeadsToTheTour(t *testing.T) {
	asked := false
	s := newScreen(t, 80, 24, plain, Config{Lab: &fakeLab{status: demoWell()}, Switch: func() { asked = true }})
	s.load(incident())
	s.tick()
	s.mustShow("t tour", "c examples")
	s.press("?")
	s.mustShow("guided tour")
	s.press("?", "t")
	if !asked || !s.quit {
		t.Errorf("the tour was asked for: %v, the screen has quit: %v", asked, s.quit)
	}
}

func TestEscReturnsFromTheTourToTheDemo(t *testing.T) {
	asked := false
	s := newScreen(t, 80, 24, plain, Config{Tour: &fakeTour{status: tourStatus()}, Switch: func() { asked = true }})
	s.app.tour.Wanted = 5
	s.load(incident())
	s.tick()
	s.mustShow("esc demo", "next step")
	s.press("1", "esc")
	if asked || s.quit {
		t.Fatal("esc in another view leaves the tour")
	}
	s.press("esc")
	if !asked || !s.quit {
		t.Errorf("the demo was asked for: %v, the screen has quit: %v", asked, s.quit)
	}
}
