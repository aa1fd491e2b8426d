package tui

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/demo"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/screen"
)

// slowMotionOf is a step of the tour with three moments: the start, the first vote and the end.
func slowMotionOf(name string) demo.Seen {
	const ms = time.Millisecond
	ok := func(node string, sent, done time.Duration) demo.Request {
		return demo.Request{Node: node, Sent: sent * ms, Done: done * ms, Result: "OK", Replied: true, OK: true}
	}
	lost := func(node string, sent time.Duration) demo.Request {
		return demo.Request{Node: node, Sent: sent * ms, Done: (sent + 100) * ms, Result: "timeout"}
	}
	a := demo.Acquisition{
		TTL: 10 * time.Second, Timeout: 100 * ms, Elapsed: 42 * ms, Drift: 102 * ms, Validity: 9856 * ms,
		Requests: []demo.Request{ok("n1", 0, 30), ok("n2", 0, 42), lost("n3", 0), ok("n4", 0, 36), lost("n5", 0)},
	}
	end := 100 * ms
	if name == "late-votes" {
		a.Requests[3], a.Elapsed, a.Validity, end = lost("n4", 0), 100*ms, 0, 200*ms
		a.Releases = []demo.Request{
			ok("n1", 100, 130), ok("n2", 100, 142), lost("n3", 100), lost("n4", 100), lost("n5", 100),
		}
	}
	at := slices.IndexFunc(demo.Steps, func(s demo.Step) bool { return s.Name == name })
	seen := demo.Seen{
		Step: at, Of: len(demo.Steps), Title: demo.Steps[at].Title, Text: demo.Steps[at].Text,
		Lines: []string{"Requests sent.", "First vote received.", "Lock acquired."},
	}
	for _, a.Shown = range []time.Duration{0, 30 * ms, end} {
		a.Decided = a.Shown == end
		seen.Moments = append(seen.Moments, demo.Moment{Resource: "tour:order", Need: 3, Acquisition: new(a)})
	}
	return seen
}

func slowMotionScreen(t *testing.T, w, h int, step string) *testScreen {
	tour := &fakeTour{status: demo.TourStatus{Seen: slowMotionOf(step)}}
	s := newScreen(t, w, h, plain, Config{Title: "tour", Tour: tour})
	s.app.tour.Wanted = tour.status.Step
	s.load(incident())
	s.tick()
	return s
}

func TestSlowMotionScreens(t *testing.T) {
	for _, size := range [][2]int{{60, 16}, {80, 24}, {120, 36}} {
		t.Run(fmt.Sprintf("%dx%d", size[0], size[1]), func(t *testing.T) {
			s := slowMotionScreen(t, size[0], size[1], "acquire")
			var all strings.Builder
			for range 2 {
				s.press("down")
				all.WriteString(s.view() + "\n")
			}
			s = slowMotionScreen(t, size[0], size[1], "late-votes")
			s.press("G")
			all.WriteString(s.view() + "\n")
			golden.RequireEqual(t, all.String())
		})
	}
}

func TestSlowMotionPlaysPausesAndSteps(t *testing.T) {
	s := slowMotionScreen(t, 80, 24, "acquire")
	play := func() {
		for range 10 {
			s.now = s.now.Add(time.Second)
			s.tick()
			s.view()
		}
	}
	s.mustShow("event 1 of 3", "0 of 5")
	s.press(" ")
	play()
	s.mustShow("PAUSED", "event 1 of 3")
	s.press("down")
	s.mustShow("event 2 of 3", "OK after 30 ms", "1 of 5")
	s.mustNotShow("42 ms", "9,856")
	s.press("up", " ")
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
}

func TestSlowMotionAnnouncesAVoteOnceItIsCounted(t *testing.T) {
	s := slowMotionScreen(t, 80, 24, "acquire")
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
