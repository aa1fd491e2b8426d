package demo_test

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
)

func TestSlowMotionFollowsTheFaults(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		faults   map[string]string
		fail     bool
		ok       string // the nodes that vote
		acquired bool
	}{
		"healthy":      {ok: "n1 n2 n3 n4 n5", acquired: true},
		"a minority":   {faults: map[string]string{"n1": "kill", "n4": "cut"}, ok: "n2 n3 n5", acquired: true},
		"a majority":   {faults: map[string]string{"n1": "kill", "n2": "pause", "n4": "cut"}, ok: "n3 n5"},
		"made to fail": {faults: map[string]string{"n2": "kill"}, fail: true, ok: "n1 n3"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := start(t, demo.Config{Kind: lab.Embedded, Workers: 1, Resources: 1, TTL: 10 * time.Second})
			for node, fault := range c.faults {
				if err := d.Inject(t.Context(), fault, node, 0); err != nil {
					t.Fatal(err)
				}
			}
			began := time.Now()
			seen, err := d.SlowMotion(t.Context(), c.fail)
			took := time.Since(began)
			if err != nil {
				t.Fatal(err)
			}
			a := seen.Moments[len(seen.Moments)-1].Acquisition
			var ok []string
			var votes []time.Duration
			for _, r := range a.Requests {
				if r.OK {
					ok, votes = append(ok, r.Node), append(votes, r.Done)
				}
			}
			if got := strings.Join(ok, " "); got != c.ok || a.Validity > 0 != c.acquired || !a.Decided || len(seen.Lines) != len(seen.Moments) {
				t.Fatalf("%s voted, want %s: %+v", got, c.ok, a)
			}
			if !c.acquired {
				for i, r := range a.Releases {
					if r.Result == "" || r.OK != a.Requests[i].OK || r.Sent < a.Requests[i].Done {
						t.Errorf("%+v was released by %+v", a.Requests[i], r)
					}
				}
				if len(a.Releases) != 5 {
					t.Errorf("%d releases", len(a.Releases))
				}
				return
			}
			// SlowMotion itself fails if the sum does not match the lock core's validity.
			slices.Sort(votes)
			if a.Drift != 102*time.Millisecond || a.Elapsed < votes[2] || a.Elapsed > took || a.Validity != a.TTL-a.Elapsed-a.Drift {
				t.Errorf("the quorum came after %v, and all took %v: %+v", votes[2], took, a)
			}
			if c.faults["n4"] == "cut" {
				checkEndsAtTheQuorum(t, seen)
			}
		})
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
