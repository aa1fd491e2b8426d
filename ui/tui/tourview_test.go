package tui

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/demo"
)

func TestTour(t *testing.T) {
	tour := &fakeTour{status: tourStatus()}
	s := newScreen(t, 80, 24, plain, Config{Title: "tour", Tour: tour})
	s.run(s.app.Init())
	s.load(incident())
	s.tick()
	// What was asked for is on the screen before it has begun.
	s.mustShow("step 1 of 19", demo.Steps[0].Title)
	s.press("right", "enter", "a", "left", "left", "left")
	if want := []int{0, 1, 2, 2, 1, 0}; !slices.Equal(tour.did, want) {
		t.Errorf("did %v, want %v", tour.did, want)
	}
	s.mustShow("first step")
	for range demo.Steps {
		s.press("right")
	}
	if at := tour.did[len(tour.did)-1]; at != len(demo.Steps)-1 {
		t.Errorf("the last step is %d", at)
	}
	s.press("2", "esc")
	s.mustShow("step 19 of 19")
	s.press("1", "q")
	if s.quit {
		t.Error("q in another view quits")
	}
	s.press("q")
	if !s.quit {
		t.Error("q does not quit")
	}
}

func TestTourTellsWhatIsSeen(t *testing.T) {
	tour := &fakeTour{status: tourStatus()}
	for _, size := range [][2]int{{120, 36}, {80, 24}, {60, 16}} {
		tour.status.Running = true
		s := newScreen(t, size[0], size[1], plain, Config{Title: "tour", Tour: tour})
		s.app.tour.Wanted = tourStatus().Step
		s.load(incident())
		s.tick()
		s.mustShow("8. Two nodes fail", "other three.", "DOWN", "playing")
		tour.status.Running, tour.status.Err = false, errBoom
		s.tick()
		s.mustShow("Unexpected result: boom")
		tour.status.Err = nil
		s.tick()
		s.mustShow("→ next")
	}
}

func TestTourCountsDownAndPauses(t *testing.T) {
	tour := &fakeTour{status: tourStatus()}
	for i := range tour.status.Moments[1].Votes {
		if v := &tour.status.Moments[1].Votes[i]; !v.Dead {
			v.Expires = t0.Add(v.Left)
		}
	}
	s := newScreen(t, 80, 24, plain, Config{Title: "tour", Tour: tour})
	s.app.tour.Wanted = tourStatus().Step
	s.load(incident())
	// after shows the screen at a time since the start, whatever the keys have taken.
	after := func(d time.Duration, want ...string) {
		t.Helper()
		s.now = t0.Add(d)
		s.tick()
		s.mustShow(want...)
	}
	after(time.Second, "> 2 Alice", "event 2", "TTL 8.0s")
	s.mustNotShow("LIVE", "nodes up", "event 2 of") // more events may follow
	tour.status.Running = false
	after(2*time.Second, "> 2 Alice", "event 2 of 2", "TTL 7.0s")
	s.press(" ")
	after(4*time.Second, "PAUSED", "TTL 7.0s")
	s.press("up")
	after(6*time.Second, "> 1 n3 and", "event 1 of 2", "TTL 4.0s")
	s.press(" ")
	after(8*time.Second, "> 2 Alice", "TTL 1.0s")
	after(time.Minute, "HOLDS", "alice has 3") // the picture stays that of its text
	s.press("1")
	s.mustShow("live view of the tour's nodes")
}

// The screens on which the steps end.
func TestTourSteps(t *testing.T) {
	var screens strings.Builder
	for i, step := range demo.Steps {
		seen := recordedRun[demo.Seen](t, "tour-"+step.Name)
		last := seen.Moments[len(seen.Moments)-1]
		if last.Acquisition != nil {
			continue // the times of those differ from recording to recording
		}
		for n, v := range last.Votes {
			last.Votes[n].Left, last.Votes[n].Expires = min(v.Left, 500*time.Millisecond), time.Time{}
		}
		s := newScreen(t, 80, 24, plain, Config{Title: "tour", Tour: &fakeTour{status: demo.TourStatus{Seen: seen}}})
		s.app.tour.Wanted = i
		s.tick()
		screens.WriteString(s.view() + "\n")
	}
	golden.RequireEqual(t, screens.String())
}

func TestTourBeginsARunningStepAgain(t *testing.T) {
	tour := &fakeTour{status: tourStatus()}
	s := newScreen(t, 80, 24, plain, Config{Title: "tour", Tour: tour})
	running := s.app.goOn()
	s.press("a")
	s.send(running())
	if want := []int{0, 0}; !slices.Equal(tour.did, want) {
		t.Errorf("did %v, want %v", tour.did, want)
	}
}

// A step that is left makes way for the one that was asked for last.
func TestTourLeavesAStep(t *testing.T) {
	tour := &fakeTour{status: tourStatus(), wait: true}
	s := newScreen(t, 80, 24, plain, Config{Title: "tour", Tour: tour})
	first := s.app.goOn()
	over := make(chan any, 1)
	go func() { over <- first() }()
	for range 3 {
		if s.app.turn(1) != nil {
			t.Fatal("two steps are done at once")
		}
	}
	left := <-over
	tour.wait = false
	s.send(left)
	if want := []int{0, 3}; !slices.Equal(tour.did, want) {
		t.Errorf("did %v, want %v", tour.did, want)
	}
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
	s.app.tour.Wanted = tourStatus().Step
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
