package tui

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/demo"
	"dlock/ui/tui/internal/fn"
)

func TestTour(t *testing.T) {
	tour := &fakeTour{status: tourStatus()}
	s := newScreen(t, 80, 24, plain, Config{Title: "tour", Tour: tour})
	s.run(s.app.Init())
	s.load(incident())
	s.tick()
	// What was asked for is on the screen before it has begun.
	s.mustShow("step 1 of 17", demo.Steps[0].Title)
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
	s.press("2", "4")
	s.mustShow("step 17 of 17")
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
		s.app.tour.Wanted = 5
		s.load(incident())
		s.tick()
		s.mustShow("6. Two nodes fail", "other three.", "DOWN", "playing")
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
	s.app.tour.Wanted = 5
	s.load(incident())
	// after shows the screen at a time since the start, whatever the keys have taken.
	after := func(d time.Duration, want ...string) {
		t.Helper()
		s.now = t0.Add(d)
		s.tick()
		s.mustShow(want...)
	}
	after(time.Second, "> 2 Alice", "event 2 of 2", "TTL 8.0s")
	s.mustNotShow("LIVE", "nodes up")
	tour.status.Running = false
	after(2*time.Second, "> 2 Alice", "TTL 7.0s")
	s.press(" ")
	after(4*time.Second, "PAUSED", "TTL 7.0s")
	s.press("up")
	after(6*time.Second, "> 1 n3 and", "event 1 of 2", "TTL 4.0s")
	s.press(" ")
	after(8*time.Second, "> 2 Alice", "TTL 1.0s")
	after(9*time.Second, "expired", "held tour:order")
	s.mustNotShow("HOLDS", "alice has 3")
	s.press("1")
	s.mustShow("live view of the tour's nodes")
}

// Each step is really done, and each of its moments is whole on the screen.
func TestTourSteps(t *testing.T) {
	t.Parallel()
	all := make([]demo.Seen, len(demo.Steps))
	var done sync.WaitGroup
	for i := range all {
		done.Go(func() {
			tour, err := demo.StartTour(t.Context(), demo.TourConfig{Seed: 3})
			if err == nil {
				defer tour.Close()
				all[i], err = tour.Do(t.Context(), i)
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	done.Wait()
	var screens strings.Builder
	for i, seen := range all {
		for _, m := range seen.Moments {
			for n := range m.Votes {
				if m.Votes[n].Left >= 0 {
					m.Votes[n].Left, m.Votes[n].Expires = 3*time.Second, time.Time{}
				}
			}
		}
		for _, size := range [][2]int{{80, 24}, {120, 36}} {
			s := newScreen(t, size[0], size[1], plain, Config{Title: "tour", Tour: &fakeTour{status: demo.TourStatus{Seen: seen}}})
			s.app.tour.Wanted = i
			s.tick()
			if s.press("G"); size[0] == 80 && seen.Moments[0].Acquisition == nil { // the times of those differ from run to run
				screens.WriteString(s.view() + "\n")
			}
			s.press("g")
			for n, m := range seen.Moments {
				if flowing := strings.Join(strings.Fields(s.view()), " "); size[0] == 80 && (!strings.Contains(flowing, seen.Text) || !strings.Contains(flowing, seen.Lines[n])) {
					t.Errorf("event %d of step %d lacks its text:\n%s", n+1, i+1, s.view())
				}
				if a := m.Acquisition; a != nil {
					s.mustShow(fn.If(a.Decided, strings.ReplaceAll(a.Sum(), " - ", " − "), "validity = TTL − elapsed − drift"))
					s.press("down")
					continue
				}
				s.mustShow(m.Caption())
				for _, v := range m.Votes {
					s.mustShow(v.Node, " "+v.Word()+" ")
				}
				for _, r := range m.Roles {
					s.mustShow(r.Name, r.Does, r.Note)
				}
				s.press("down")
			}
		}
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
