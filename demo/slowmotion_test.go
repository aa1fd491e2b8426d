package demo_test

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo"
)

// traceStep runs a step of the tour that traces an attempt, and returns its outcome and the nodes that voted.
func traceStep(t *testing.T, name string) (a *demo.Acquisition, voters string) {
	t.Helper()
	tour, err := demo.StartTour(t.Context(), demo.TourConfig{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = tour.Close() })
	seen, err := tour.Do(t.Context(), stepNamed(name))
	if err != nil {
		t.Fatal(err)
	}
	a = seen.Moments[len(seen.Moments)-1].Acquisition
	var names []string
	for _, r := range a.Requests {
		if r.OK {
			names = append(names, r.Node)
		}
	}
	return a, strings.Join(names, " ")
}

func TestATracedAcquisitionAddsUp(t *testing.T) {
	t.Parallel()
	a, voters := traceStep(t, "acquire")
	if voters != "n1 n2 n3 n4 n5" || !a.Decided || a.Validity <= 0 {
		t.Fatalf("%s voted: %+v", voters, a)
	}
	var votes []time.Duration
	for _, r := range a.Requests {
		votes = append(votes, r.Done)
	}
	slices.Sort(votes)
	// The step itself fails if the sum does not match the lock core's validity.
	if a.Drift != a.TTL/100+2*time.Millisecond || a.Elapsed < votes[2] || a.Validity != a.TTL-a.Elapsed-a.Drift {
		t.Errorf("the quorum came after %v: %+v", votes[2], a)
	}
}

func TestATracedFailureReleasesOnEveryNode(t *testing.T) {
	t.Parallel()
	a, voters := traceStep(t, "late-votes")
	if voters != "n1 n2" || !a.Decided || a.Validity != 0 || len(a.Releases) != 5 {
		t.Fatalf("%s voted: %+v", voters, a)
	}
	for i, r := range a.Releases {
		if r.Result == "" || r.OK != a.Requests[i].OK || r.Sent < a.Requests[i].Done {
			t.Errorf("%+v was released by %+v", a.Requests[i], r)
		}
	}
}

// checkEndsAtTheQuorum compares the figures with the sentence that says when Alice stops the clock.
func checkEndsAtTheQuorum(t *testing.T, seen demo.Seen) {
	t.Helper()
	i := slices.IndexFunc(seen.Lines, func(line string) bool { return strings.Contains(line, "without waiting for the rest") })
	if i < 0 {
		t.Fatalf("no line says when the elapsed time ends: %q", seen.Lines)
	}
	m := seen.Moments[i]
	votes, pending := 0, 0
	for _, r := range m.Acquisition.Requests {
		if r.Done > m.Acquisition.Elapsed {
			pending++
		} else if r.OK {
			votes++
		}
	}
	if votes != m.Need || pending == 0 || m.Acquisition.Shown != m.Acquisition.Elapsed {
		t.Errorf("%q, with %d votes and %d replies to come: %+v", seen.Lines[i], votes, pending, m.Acquisition)
	}
}

func TestTheRecordedAcquisitionEndsAtItsQuorum(t *testing.T) {
	raw, err := os.ReadFile("testdata/recorded/tour-acquire.json")
	if err != nil {
		t.Fatal(err)
	}
	var seen demo.Seen
	if err := json.Unmarshal(raw, &seen); err != nil {
		t.Fatal(err)
	}
	checkEndsAtTheQuorum(t, seen)
}
