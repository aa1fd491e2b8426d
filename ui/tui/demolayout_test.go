package tui

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/ui/tui/internal/fn"
)

// recordedRun reads a real run, which the tests of package demo keep up to date.
func recordedRun[T any](t testing.TB, name string) (run T) {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join("..", "..", "demo", "testdata", "recorded", name+".json"))
	if err == nil {
		err = json.Unmarshal(raw, &run)
	}
	if err != nil {
		t.Fatal(err)
	}
	return run
}

// replayingLab has the recorded failures.
type replayingLab struct {
	*fakeLab
	t testing.TB
}

func (l replayingLab) Reproduce(_ context.Context, name string, fixed bool) (demo.Trace, error) {
	return recordedRun[demo.Trace](l.t, fmt.Sprint(name, "-", fixed)), nil
}

// layoutChecker finds cells that touch and text that is cut.
type layoutChecker struct {
	random *rand.Rand
	// known are all words of the program. Two that touch, or half of one, make a word that is not.
	known map[string]bool
}

var (
	wordPattern  = regexp.MustCompile(`[A-Za-z]{2,}`)
	stylePattern = regexp.MustCompile(`\x1b\[[\d;]*m`)
	// A lane draws a pause, and how it ended, with letters. Two holders may cover the pause.
	pausePattern = regexp.MustCompile(`(z{2,}|▲)(\x00*[LR])?`)
	// Cells of different styles that touch, such as a name and a number.
	touchPattern = regexp.MustCompile(`[\pL\d](\x00)+[\pL\d]`)
)

func newLayoutChecker(t *testing.T) *layoutChecker {
	c := &layoutChecker{rand.New(rand.NewPCG(1, 2)), make(map[string]bool)}
	for _, pattern := range []string{
		"*.go", "internal/demoview/*.go", "internal/helpview/*.go", "internal/screen/*.go",
		"../../demo/*.go", "../../demo/store/*.go", "../../inspect/judge/status.go",
		"../internal/words/*.go", "../internal/lanes/*.go",
	} {
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, word := range wordPattern.FindAll(source, -1) {
				c.known[string(word)] = true
			}
		}
	}
	for _, s := range inspect.Statuses() {
		c.known[strings.ToUpper(string(s.Name))] = true
	}
	return c
}

// check draws a screen at the sizes where the layout changes, and at some others. Each of the
// texts must be there whole.
func (c *layoutChecker) check(s *testScreen, texts ...string) {
	s.t.Helper()
	sizes := [][2]int{{80, 24}, {100, 24}, {120, 36}, {200, 50}}
	for range labtest.Size(2, 40) {
		sizes = append(sizes, [2]int{80 + c.random.IntN(121), 24 + c.random.IntN(27)})
	}
	for _, size := range labtest.Sample(5, sizes) {
		s.resize(size[0], size[1])
		marked := pausePattern.ReplaceAllString(stylePattern.ReplaceAllString(s.view(), "\x00"), "░")
		view := strings.ReplaceAll(marked, "\x00", "")
		var faults []string
		if strings.Contains(view, "…") {
			faults = append(faults, "text is cut")
		}
		if touch := touchPattern.FindString(marked); touch != "" {
			faults = append(faults, fmt.Sprintf("cells touch at %q", touch))
		}
		for _, word := range wordPattern.FindAllString(view, -1) {
			if !c.known[word] {
				faults = append(faults, fmt.Sprintf("%q is no word", word))
			}
		}
		for _, text := range texts {
			if !hasInOrder(view, text) {
				faults = append(faults, fmt.Sprintf("%q is missing", text))
			}
		}
		if faults != nil {
			s.t.Fatalf("at %dx%d %s:\n%s", size[0], size[1], strings.Join(faults, "; "), view)
		}
	}
}

// hasInOrder reports whether a screen has all words of a text, which may be wrapped beside other text.
func hasInOrder(view, text string) (found bool) {
	for word := range strings.FieldsSeq(text) {
		_, view, found = strings.Cut(view, word)
		if !found {
			return false
		}
	}
	return true
}

func colouredDemo(t *testing.T, status demo.Status) *testScreen {
	s := newScreen(t, 80, 24, coloured, Config{Title: "demo", Lab: replayingLab{&fakeLab{status: status}, t}})
	s.load(snapshotOf(status))
	s.tick()
	return s
}

// demoWith is demoWell after a change.
func demoWith(change func(*demo.Status)) demo.Status {
	s := demoWell()
	change(&s)
	return s
}

func TestDemoLayout(t *testing.T) {
	t.Parallel()
	c := newLayoutChecker(t)
	t.Run("workers", func(t *testing.T) {
		noQuorum := demoKilled(3)
		for name := range noQuorum.Holds {
			noQuorum.Holds[name] = demo.Hold{Votes: allVote(demo.VoteOther)}
		}
		statuses := map[string]demo.Status{
			"31 updates, none lost, no overlaps": demoWell(), "can still acquire locks.": demoKilled(2), "held locks expire,": demoKilled(3),
			"workers are blocked.": noQuorum, "will write when it resumes.": demoPaused(), "overwriting it. 1 lost": demoWoken(false),
			"No update is lost.": demoWoken(true), "3 FAULTS": demoStatus(),
			"5,209 ops/s 5,000 requests/s": demoWith(func(s *demo.Status) {
				s.Scenario = demo.Scenarios[6]
				s.Table = []demo.ModeTally{{Scenario: "cost", Mode: s.Mode, Ran: 10 * time.Second, Operations: 52090, Needed: 5000, WaitP99: time.Millisecond}}
			}),
			"1200 lost, 345 overlaps, 12 stale writes rejected, 678 overdrawn, 9 jobs run twice, 11 ticks missed": demoWith(func(s *demo.Status) {
				r := &s.Table[0]
				r.Store.Lost, r.DoubleEntries, r.Refused, r.Store.Oversold, r.Store.Twice, r.Missed = 1200, 345, 12, 678, 9, 11
			}),
			"quorum is 5": demoWith(func(s *demo.Status) {
				for i := 6; i <= demo.MaxNodes; i++ {
					s.Nodes = append(s.Nodes, lab.Status{Name: fmt.Sprint("n", i), State: lab.Down})
				}
			}),
		}
		for _, want := range slices.Sorted(maps.Keys(statuses)) { // The order decides the random sizes.
			s := colouredDemo(t, statuses[want])
			c.check(s, want)
			s.press("5")
			c.check(s, want, "[1] locks")
		}
		for _, m := range demo.Scenarios[0].Modes {
			c.check(colouredDemo(t, demoWith(func(s *demo.Status) { *s = demoPaused(); s.Mode, s.Table[0].Mode = m, m })), string(m))
		}
		for _, x := range slices.Delete(slices.Clone(demo.Scenarios), 0, 2) {
			c.check(colouredDemo(t, demoWith(func(s *demo.Status) { s.Scenario = x })), x.Does)
		}
	})
	t.Run("menus", func(t *testing.T) {
		for _, status := range []demo.Status{demoWell(), demoStatus(), demoSale(4, "advisory-nofence")} {
			for _, keys := range []string{"F", "F k", "F g", "F e", "m", "m m", "s", "s m", "c", "?"} {
				s := colouredDemo(t, status)
				s.press(strings.Fields(keys)...)
				c.check(s)
			}
		}
	})
	t.Run("sales", func(t *testing.T) {
		results := []string{"137 sold: OVERSOLD", "100 sold: CORRECT", "120 sold: OVERSOLD", "100 sold: CORRECT"}
		for n, lesson := range []string{"causes overselling.", "exactly 100 phones were sold.", "fencing can.", "Nothing is oversold."} {
			injected := "holder pauses crashes"
			if n < 2 {
				injected = "none"
			}
			status, faults := demoSale(n+1), "injected faults: "+injected
			c.check(colouredDemo(t, status), strings.Join(results[:n+1], " "), lesson, faults, "n next scene")
			for _, race := range []demo.Race{
				{},
				{Late: "worker-10", Read: 70, Paused: true},
				{Late: "worker-10", First: "worker-12", Read: 70, Paused: true, LateToken: 31, FirstToken: 32},
			} {
				status.Sale = demo.Sale{Number: 1, Phones: 100, Sold: 45, Stock: 55, Rejected: 1_234_567, Race: race}
				status.Table[n].Sale = status.Sale
				c.check(colouredDemo(t, status), strings.Join(results[:n], " ")+" 45 so far", faults, "1,234,567")
			}
		}
		for _, m := range demo.Modes {
			mode := m.Mode
			if m.Mode == demo.None {
				mode = demo.Naive
			}
			status := demoSale(4, mode)
			word, _ := status.Sale.Verdict()
			c.check(colouredDemo(t, status), word, string(status.Mode), "injected faults:")
		}
	})
	t.Run("failures", func(t *testing.T) {
		for i, f := range demo.Failures {
			s := colouredDemo(t, demoWell())
			s.press("c", fmt.Sprint(i+1))
			for _, fixed := range []bool{false, true} {
				trace := recordedRun[demo.Trace](t, fmt.Sprint(f.Name, "-", fixed))
				s.press("left")
				for n, step := range trace.Steps {
					labels := fn.Map(step.Cells, func(c demo.TraceCell) string { return c.Label })
					result := ""
					if n == len(trace.Steps)-1 {
						result = trace.Result
					}
					c.check(s, append(labels, f.Title, f.Intro, step.Text, result)...)
					s.press("right")
				}
				s.press("f")
			}
		}
	})
	t.Run("tour", func(t *testing.T) {
		for i, step := range demo.Steps {
			seen := recordedRun[demo.Seen](t, "tour-"+step.Name)
			s := newScreen(t, 80, 24, coloured, Config{Title: "tour", Tour: &fakeTour{status: demo.TourStatus{Seen: seen}}})
			s.app.tour.Wanted = i
			s.tick()
			s.press("g")
			for n, m := range seen.Moments {
				texts := []string{seen.Text, seen.Lines[n]}
				if a := m.Acquisition; a != nil {
					sum := "validity = TTL − elapsed − drift"
					if a.Decided {
						sum = strings.ReplaceAll(a.Sum(), " - ", " − ")
					}
					texts = append(texts, sum)
				} else {
					texts = append(texts, m.Caption(), strings.Join(fn.Map(m.Votes, demo.NodeVote.Word), " "))
				}
				for _, r := range m.Roles {
					texts = append(texts, r.Name+" "+r.Does+" "+r.Note)
				}
				c.check(s, texts...)
				s.press("down")
			}
		}
	})
}
