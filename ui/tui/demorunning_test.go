package tui

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// This file is the fixture of the tests that draw a running demo. Tests of prepared statuses miss what
// goes wrong only when a scenario, a mode and a fault come together.
// The workers run in real time, so a check must hold whatever they have done so far.

// runningScreen is a screen on the real clock.
type runningScreen struct {
	*testScreen
	demo *demo.Demo
	// history says how the demo got into its present state.
	history string
	// draws counts the calls of checkNextSize.
	draws int
}

func newRunningScreen(t *testing.T, c Config) *runningScreen {
	s := &runningScreen{testScreen: newScreen(t, 120, 36, plain, c)}
	s.app.backend.now = time.Now
	s.app.backend.crashed = func(v any) { s.Fatalf("crashed: %v", v) }
	return s
}

// startDemoScreen starts a demo as the command does, and shows it.
func startDemoScreen(t *testing.T, nodes int) *runningScreen {
	t.Helper()
	d, err := demo.Start(t.Context(), demo.Config{
		Kind: lab.Embedded, Nodes: nodes, Workers: 2, Seed: 1, Paced: true, SingleSale: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.Stop(); err != nil {
			t.Error(err)
		}
	})
	s := newRunningScreen(t, Config{Lab: d})
	s.demo = d
	s.poll()
	return s
}

// eachNodeCount calls test with a new demo for several numbers of nodes.
func eachNodeCount(t *testing.T, test func(t *testing.T, s *runningScreen)) {
	if labtest.UnderRace {
		t.Skip("draws in one goroutine; the race detector would only make it slow")
	}
	for _, nodes := range labtest.Size([]int{3}, []int{1, 2, 3, 4, 5, 7}) {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			t.Parallel()
			test(t, startDemoScreen(t, nodes))
		})
	}
}

// eachRound calls test in each mode of each scenario, except for the modes that need another program.
func (s *runningScreen) eachRound(test func()) {
	ctx := s.t.Context()
	for _, scenario := range demo.Scenarios {
		s.history = scenario.Name
		s.must(s.demo.SetScenario(ctx, scenario.Name))
		for _, mode := range scenario.Modes {
			info, _ := mode.Info()
			if info.Service != "" {
				continue
			}
			s.history = scenario.Name + ", " + string(mode)
			if s.demo.Status().Scenario.Name != scenario.Name { // test has left it
				s.must(s.demo.SetScenario(ctx, scenario.Name))
			}
			s.must(s.demo.SetMode(ctx, mode))
			test()
			s.must(s.demo.HealAll(ctx))
		}
	}
}

func (s *runningScreen) Helper() { s.t.Helper() }

func (s *runningScreen) Fatalf(format string, args ...any) {
	s.t.Helper()
	s.t.Fatalf("%s: %s", s.history, fmt.Sprintf(format, args...))
}

func (s *runningScreen) must(err error) {
	s.t.Helper()
	if err != nil {
		s.Fatalf("%v", err)
	}
}

func (s *runningScreen) inject(fault, node string) {
	s.t.Helper()
	s.history += ", " + fault + " " + node
	s.must(s.demo.Inject(s.t.Context(), fault, node, 0))
}

// poll gives the screen the present state.
func (s *runningScreen) poll() {
	s.now = time.Now()
	s.tick()
}

// pressAndPoll presses keys on a screen that is large enough to accept them.
func (s *runningScreen) pressAndPoll(keys ...string) {
	s.resize(120, 36)
	for _, key := range keys {
		s.now = time.Now()
		s.pressNow(key)
	}
	s.poll()
}

var (
	// invalidValue is a failed format, a division by zero, a negative duration or the age of the zero time.
	invalidValue = regexp.MustCompile(`%!|NaN|\bInf\b|<nil>|[ (]-\d[\d.]*(ms|s|m|h|d)\b|\b(106751d|2562047h)`)
	// timeAxis has the labels of a chart, which are negative.
	timeAxis = regexp.MustCompile(`-\d[\d.]*(ms|s|m|h).*\bnow\b`)
)

// checkAt draws the screen at a size, and returns it.
func (s *runningScreen) checkAt(width, height int) string {
	s.t.Helper()
	s.resize(width, height)
	frame := s.view()
	checkScreen(s, frame, width, height)
	found := invalidValue.FindString(timeAxis.ReplaceAllString(frame, ""))
	if found != "" {
		s.Fatalf("%q in\n%s", found, frame)
	}
	return frame
}

// runningSizes has a prime length, so that a loop of any other length meets each size in each place.
var runningSizes = [][2]int{
	{60, 8}, {80, 24}, {1, 1}, {120, 36}, {60, 16}, {100, 24}, {79, 15}, {160, 40}, {99, 23}, {107, 30}, {300, 100},
}

// checkNextSize draws the screen at another size each time.
func (s *runningScreen) checkNextSize() {
	s.t.Helper()
	size := runningSizes[s.draws%len(runningSizes)]
	s.draws++
	s.checkAt(size[0], size[1])
}

func (s *runningScreen) checkAllSizes() {
	s.t.Helper()
	for range runningSizes {
		s.checkNextSize()
	}
}
