package tui

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/lockcore/node"
)

// These tests draw the parts of the demo that have their own screens, while nodes are killed.

// drawDuring draws the screen until work returns. The fixture would otherwise draw nothing
// while a command runs. meanwhile is called before each frame.
func (s *runningScreen) drawDuring(work, meanwhile func()) {
	s.t.Helper()
	done := make(chan struct{})
	go func() {
		defer close(done)
		work()
	}()
	frames := time.NewTicker(time.Second / framesPerSecond)
	defer frames.Stop()
	for {
		meanwhile()
		s.poll()
		s.checkNextSize()
		select {
		case <-done:
			return
		case <-frames.C:
		}
	}
}

// killNext kills the first node that is up, and reports whether there was one.
func (s *runningScreen) killNext() bool {
	s.t.Helper()
	nodes := s.demo.Status().Nodes
	at := slices.IndexFunc(nodes, func(n lab.Status) bool { return n.State == lab.Up })
	if at >= 0 {
		s.inject("kill", nodes[at].Name)
	}
	return at >= 0
}

// stepThrough draws each event of a recording, which a key advances.
func (s *runningScreen) stepThrough(events int, key string) {
	s.t.Helper()
	for range events {
		s.checkAllSizes()
		s.pressAndPoll(key)
	}
}

// exampleLab kills the demo's nodes while an example runs.
type exampleLab struct {
	*demo.Demo
	screen *runningScreen
	trace  demo.Trace
	err    error
}

func (l *exampleLab) Reproduce(ctx context.Context, name string, fixed bool) (demo.Trace, error) {
	run := func() { l.trace, l.err = l.Demo.Reproduce(ctx, name, fixed) }
	l.screen.drawDuring(run, func() { l.screen.killNext() })
	return l.trace, l.err
}

func TestRunningExamplesAreDrawnWhileNodesAreKilled(t *testing.T) {
	labtest.LongOnly(t)
	t.Parallel()
	s := startDemoScreen(t, 5)
	examples := &exampleLab{Demo: s.demo, screen: s}
	s.app.backend.lab = examples
	for i, failure := range demo.Failures {
		s.history = failure.Name
		s.pressAndPoll("c")
		for _, key := range []string{fmt.Sprint(i + 1), "f"} {
			s.pressAndPoll(key)
			s.must(examples.err)
			s.stepThrough(len(examples.trace.Steps), "right")
			s.mustShow(fmt.Sprintf("Step %d of %[1]d", len(examples.trace.Steps)))
		}
		s.pressAndPoll("q")
		s.checkAllSizes()
		s.pressAndPoll("H")
		s.mustShow("all faults healed")
	}
}

// inspectDemo makes the live view read the demo's nodes. The function that it returns refreshes the view.
func (s *runningScreen) inspectDemo() (refresh func()) {
	var nodes []*node.Node
	for i, url := range s.demo.URLs() {
		n, err := node.Open(url, node.Options{
			Name:        fmt.Sprint("n", i+1),
			Timeout:     labtest.Patience,
			DialTimeout: labtest.Patience,
		})
		s.must(err)
		s.t.Cleanup(func() { n.Close() })
		nodes = append(nodes, n)
	}
	inspector := inspect.New(nodes, inspect.Config{})
	s.app.backend.source = inspector
	return func() {
		snapshot, _ := inspector.Look(s.t.Context()) // the nodes' states have the error
		s.poll()
		s.load(snapshot)
	}
}

func TestRunningStuckLockIsDrawnWhileNodesAreKilled(t *testing.T) {
	labtest.LongOnly(t)
	t.Parallel()
	eachNodeCount(t, func(t *testing.T, s *runningScreen) {
		refresh := s.inspectDemo()
		checkViews := func() {
			refresh()
			// These keys show the workers, the locks, the commands for a second terminal, the details and the release.
			for _, keys := range []string{"5", "1", "$", "$ enter", "X"} {
				s.pressAndPoll(strings.Fields(keys)...)
				s.checkAllSizes()
			}
			s.pressAndPoll("esc", "5")
		}
		killAll := func() {
			checkViews()
			for s.killNext() {
				checkViews()
			}
		}

		s.history = "stuck lock"
		s.pressAndPoll("b")
		labtest.Eventually(t, "a stuck lock", func() bool { return s.demo.Status().Stuck.Held() })
		killAll()
		s.pressAndPoll("H")
		s.mustShow("all faults healed")

		s.history = "pending stuck lock"
		killAll()
		s.pressAndPoll("b")
		checkViews()
		for _, n := range s.demo.Status().Nodes {
			s.inject("restart", n.Name)
			checkViews()
		}
		labtest.Eventually(t, "a stuck lock", func() bool { return s.demo.Status().Stuck.Held() })
		checkViews()
	})
}

// drawnTour draws the screen while a step runs.
type drawnTour struct {
	*demo.Tour
	screen *runningScreen
	// killsNodes kills a majority after a step's first event.
	killsNodes bool
	seen       demo.Seen
	err        error
}

func (d *drawnTour) Do(ctx context.Context, step int) (demo.Seen, error) {
	// Without its nodes, a step would wait a minute for what its text says.
	const afterKill = 500 * time.Millisecond
	ctx, leave := context.WithCancel(ctx)
	defer leave()

	isKillDue := d.killsNodes
	run := func() { d.seen, d.err = d.Tour.Do(ctx, step) }
	d.screen.drawDuring(run, func() {
		status := d.Status()
		hasBegun := status.Step == step && len(status.Lines) > 0
		if isKillDue && hasBegun {
			isKillDue = false
			d.killMajority()
			time.AfterFunc(afterKill, leave)
		}
	})
	return d.seen, d.err
}

func (d *drawnTour) killMajority() {
	for _, url := range d.URLs()[:3] {
		n, err := node.Open(url, node.Options{})
		d.screen.must(err)
		n.Client().ShutdownNoSave(d.screen.t.Context()) // the step may have killed the node itself
		n.Close()
	}
}

func TestRunningTourIsDrawnWhileNodesAreKilled(t *testing.T) {
	labtest.LongOnly(t)
	t.Parallel()
	t.Run("by its steps", func(t *testing.T) {
		t.Parallel()
		drawTour(t, lab.Embedded, false)
	})
	t.Run("from outside", func(t *testing.T) {
		t.Parallel()
		labtest.NeedServer(t) // only the tour itself can kill its embedded nodes
		drawTour(t, lab.Process, true)
	})
}

func drawTour(t *testing.T, kind lab.Kind, killsNodes bool) {
	started, err := demo.StartTour(t.Context(), demo.TourConfig{Kind: kind, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := started.Close(); err != nil {
			t.Error(err)
		}
	})
	tour := &drawnTour{Tour: started, killsNodes: killsNodes}
	s := newRunningScreen(t, Config{Title: "tour", Tour: tour})
	tour.screen = s

	key := "a" // runs the first step
	for _, step := range demo.Steps {
		s.history = "tour step " + step.Name
		s.pressAndPoll(key)
		key = "right"
		if !killsNodes {
			s.must(tour.err)
		}
		s.pressAndPoll("g")
		s.mustShow(step.Title)
		s.stepThrough(max(1, len(tour.seen.Lines)), "down")
	}
}
