package demo_test

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// tourThrough goes through a tour of its own and returns what was seen of each
// step.
func tourThrough(t *testing.T, c demo.TourConfig, order []int) []demo.Seen {
	tour, err := demo.StartTour(t.Context(), c)
	if err != nil {
		t.Error(err)
		return nil
	}
	defer func() {
		if err := tour.Close(); err != nil {
			t.Error(err)
		}
	}()
	all := make([]demo.Seen, len(demo.Steps))
	for _, i := range order {
		seen, err := tour.Do(t.Context(), i)
		if err != nil {
			t.Errorf("%v; seen %q", err, seen.Lines)
		}
		if seen.Step != i || seen.Of != len(demo.Steps) || seen.Main >= len(seen.Lines) || len(seen.Moments) != len(seen.Lines) {
			t.Errorf("step %d is %+v", i, seen)
		}
		if now := tour.Status(); now.Running || now.Err != nil || !slices.Equal(now.Lines, seen.Lines) || len(now.Nodes) != 5 {
			t.Errorf("after step %d the tour is %+v", i, now)
		}
		// Only renewals keep a countdown true after the step.
		if n := len(seen.Moments); n > 0 && demo.Steps[i].Name != "watchdog" && slices.ContainsFunc(seen.Moments[n-1].Votes, func(v demo.NodeVote) bool { return !v.Expires.IsZero() }) {
			t.Errorf("%s ends on a picture whose keys expire", demo.Steps[i].Name)
		}
		if n := len(seen.Moments); n > 0 && demo.Steps[i].Name != "failover" { // that step has servers of its own
			if shown := len(seen.Moments[n-1].Votes); len(tour.LockURLs()) != shown {
				t.Errorf("%s shows %d nodes, and the live view reads %q", demo.Steps[i].Name, shown, tour.LockURLs())
			}
		}
		all[i] = seen
	}
	left, leave := context.WithCancel(t.Context())
	leave()
	if _, err := tour.Do(left, 0); !errors.Is(err, context.Canceled) {
		t.Errorf("a step that was left ended with %v", err)
	}
	if _, err := tour.Do(t.Context(), len(demo.Steps)); err == nil {
		t.Error("there is a step too many")
	}
	return all
}

func stepNamed(name string) int {
	return slices.IndexFunc(demo.Steps, func(s demo.Step) bool { return s.Name == name })
}

func TestTheTourRefersToTheStepOnFencingByItsNumber(t *testing.T) {
	want := fmt.Sprintf("in step %d,", stepNamed("fence")+1)
	if text := demo.Steps[stepNamed("clock-jump")].Text; !strings.Contains(text, want) {
		t.Errorf("%q lacks %q", text, want)
	}
}

// An acquisition returns at the quorum, so the other nodes may still have the short TTL of the handover.
func TestAHandoverIsShownWithTheSameTTLOnAllNodes(t *testing.T) {
	t.Parallel()
	tour, err := demo.StartTour(t.Context(), demo.TourConfig{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = tour.Close() })
	for range 10 {
		seen, err := tour.Do(t.Context(), stepNamed("refuse"))
		if err != nil {
			t.Fatal(err)
		}
		votes := seen.Moments[len(seen.Moments)-1].Votes
		if slices.ContainsFunc(votes, func(v demo.NodeVote) bool { return v.Left < 10*time.Second }) {
			t.Fatalf("the votes are %+v", votes)
		}
	}
}

func TestTwoVotesMeanTheSameInBothStepsThatHaveThem(t *testing.T) {
	t.Parallel()
	lost, quarantined := stepNamed("no-quorum"), stepNamed("quarantine")
	seen := tourThrough(t, demo.TourConfig{}, []int{lost, quarantined})
	if t.Failed() {
		return
	}
	last := len(seen[quarantined].Lines) - 1
	before, after := seen[lost].Moments[0].Roles[0], seen[quarantined].Moments[last].Roles[0]
	line := seen[quarantined].Lines[last]
	if before != after || !strings.Contains(line, fmt.Sprintf("as in step %d.", lost+1)) {
		t.Errorf("Alice is %+v and then %+v: %s", before, after, line)
	}
}

func seenTexts(seen demo.Seen) []string {
	texts := append([]string{seen.Title, seen.Text}, seen.Lines...)
	for _, m := range seen.Moments {
		for _, r := range m.Roles {
			texts = append(texts, r.Name, r.Does, r.Note)
		}
	}
	return texts
}

// storyOf returns the lines of a step without the length of a clock jump.
// That length grows with each attempt on a busy machine, so the seed does not decide it.
func storyOf(seen demo.Seen) string {
	jumpLength := regexp.MustCompile(`jumps \d+ ms`)
	return jumpLength.ReplaceAllString(strings.Join(seen.Lines, "\n"), "jumps N ms")
}

// The tour can be gone through from start to end and from end to start, and
// shows the same for the same seed.
func TestTour(t *testing.T) {
	t.Parallel()
	onEachKind(t, func(t *testing.T, kind lab.Kind) {
		if len(labtest.Kinds()) > 1 { // a parallel subtest starts after all other tests, and the tour takes longest
			t.Parallel()
		}
		if kind == lab.Process {
			needServer(t)
		}
		order := make([]int, len(demo.Steps))
		for i := range order {
			order[i] = i
		}
		if labtest.Quick() {
			tourInParts(t, demo.TourConfig{Kind: kind, Seed: 3}, order)
			return
		}
		var forth, back []demo.Seen
		var both sync.WaitGroup
		both.Go(func() { forth = tourThrough(t, demo.TourConfig{Kind: kind, Seed: 3}, order) })
		reverse := slices.Clone(order)
		slices.Reverse(reverse)
		both.Go(func() { back = tourThrough(t, demo.TourConfig{Kind: kind, Seed: 3}, reverse) })
		both.Wait()
		for i := range min(len(forth), len(back)) {
			demo.CheckRecorded(t, "tour-"+demo.Steps[i].Name, forth[i], seenTexts)
			if storyOf(forth[i]) != storyOf(back[i]) {
				t.Errorf("%s shows %q and then %q", demo.Steps[i].Name, forth[i].Lines, back[i].Lines)
			}
		}
	})
}

// tourInParts runs each step once. Most steps wait for a TTL, so several tours share them.
func tourInParts(t *testing.T, c demo.TourConfig, steps []int) {
	var tours sync.WaitGroup
	defer tours.Wait()
	for part := range slices.Chunk(steps, 4) {
		tours.Go(func() {
			for i, seen := range tourThrough(t, c, part) {
				if slices.Contains(part, i) {
					demo.CheckRecorded(t, "tour-"+demo.Steps[i].Name, seen, seenTexts)
				}
			}
		})
	}
}

// A renewal shows in the newest moment, also after the step has ended.
func TestTourFollowsRenewals(t *testing.T) {
	t.Parallel()
	tour, err := demo.StartTour(t.Context(), demo.TourConfig{Pace: time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = tour.Close() })
	watchdog := stepNamed("watchdog")
	var first time.Time
	labtest.Eventually(t, "a later expiry", func() bool {
		if time.Now().After(first) { // a busy machine may lose the lock, and needs another try
			seen, err := tour.Do(t.Context(), watchdog)
			if err != nil {
				t.Fatal(err)
			}
			first = seen.Moments[1].Votes[0].Expires
		}
		return tour.Status().Moments[1].Votes[0].Expires.After(first)
	})
}
