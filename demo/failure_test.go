package demo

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

	"dlock/demo/lab"
)

// laneLabels lists the labels of a lane, each once.
func laneLabels(trace Trace, lane string) string {
	var labels []string
	for _, step := range trace.Steps {
		if label := step.Cells[slices.Index(trace.Lanes, lane)].Label; label != "" {
			labels = append(labels, label)
		}
	}
	return strings.Join(slices.Compact(labels), "; ")
}

func traceTexts(trace Trace) []string {
	texts := []string{trace.Code, trace.Result}
	for _, lane := range trace.Lanes {
		texts = append(texts, lane, laneLabels(trace, lane))
	}
	for _, step := range trace.Steps {
		texts = append(texts, step.Text)
	}
	return texts
}

func TestFailuresDoDamageUnlessFixed(t *testing.T) {
	t.Parallel()
	const lost = "stock 10; stock 9; 9 (expected 8)"
	lanes := map[string]map[string]string{
		"failover false":      {"primary": "free; alice; down", "replica": "free; promoted; bob", "bob": "2 holders; write 9", "database": lost},
		"failover true":       {"n2-n5": "alice; bob", "bob": "waiting; acquired; write 8", "database": "stock 10; stock 9; stock 8"},
		"clock false":         {"n3": "alice; +N ms; expired; bob", "bob": "2 holders; write 9", "database": lost},
		"clock true":          {"alice": "token 1; REJECTED", "max token": "1; 2", "database": "stock 10; stock 9"},
		"paused-holder false": {"Redis": "alice; expired; bob", "alice": "acquired; read 10; paused; write 9", "database": lost},
		"paused-holder true":  {"alice": "token 1; read 10; paused; REJECTED", "bob": "token 2; write 9", "database": "stock 10; stock 9"},
		"pool false":          {"pool": "1 of 10; 10 of 10; 0 of 10", "home page": "served #1; TIMEOUT; served #2"},
		"pool true":           {"pool": "1 of 10; 0 of 10", "home page": "served #1; served #2; served #3", "9 buyers": "waiting; done"},
		"split-vote false":    {"n1": "alice; free", "n3": "down", "n5": "free; bob; free", "bob": "2 votes; no quorum; gives up"},
		"split-vote true":     {"n1": "alice; free; alice", "n5": "free; bob; free; alice", "alice": "2 votes; no quorum; backs off; holds"},
		"plain-del false":     {"Redis": "alice; bob; free; carol", "alice": "acquired; expired; DEL", "database": lost},
		"plain-del true":      {"Redis": "alice; bob; carol", "carol": "waiting; write 8", "database": "stock 10; stock 9; stock 8"},
	}
	jumpLength := regexp.MustCompile(`\+\d+ ms`) // which depends on the attempt
	kinds := []lab.Kind{lab.Embedded}
	if _, ok := lab.FindServer(); ok {
		kinds = append(kinds, lab.Process)
	}
	// The runs mostly wait for a TTL, so they do not take turns as parallel tests do.
	var runs sync.WaitGroup
	defer runs.Wait()
	for _, f := range Failures {
		for i, fixed := range []bool{false, true} {
			name := fmt.Sprint(f.Name, " ", fixed)
			// Only replication and the loading of scripts differ between the kinds of nodes.
			on := kinds[min(i, len(kinds)-1):][:1]
			if f.Name == "failover" || f.Name == "split-vote" {
				on = kinds
			}
			runs.Go(func() {
				for _, kind := range on {
					trace, err := f.reproduce(t.Context(), Config{Kind: kind}, fixed)
					if err != nil || trace.Damaged == fixed {
						t.Errorf("%s on %s: error %v, result %q", name, kind, err, trace.Result)
						continue
					}
					if kind == on[0] {
						CheckRecorded(t, fmt.Sprint(f.Name, "-", fixed), trace, traceTexts)
					}
					for lane, want := range lanes[name] {
						got := jumpLength.ReplaceAllString(laneLabels(trace, lane), "+N ms")
						if got != want {
							t.Errorf("%s on %s: %s shows %q, want %q", name, kind, lane, got, want)
						}
					}
				}
			})
		}
	}
}

func TestEachAttemptLeavesMoreTimeForASecondHolder(t *testing.T) {
	t.Parallel()
	for ttl, want := range map[time.Duration]time.Duration{
		2 * time.Second: 500 * time.Millisecond,
		4 * time.Second: 2 * time.Second,
		6 * time.Second: 3 * time.Second,
	} {
		if got := clockJump(ttl); got != want {
			t.Errorf("with a TTL of %v the clock jumps %v, want %v", ttl, got, want)
		}
	}
}

func TestReproduceStops(t *testing.T) {
	t.Parallel()
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	d := &Demo{life: t.Context(), config: Config{Kind: lab.Embedded}}
	for _, f := range Failures {
		for _, fixed := range []bool{false, true} {
			if _, err := d.Reproduce(canceled, f.Name, fixed); err == nil {
				t.Errorf("%s runs although it was canceled", f.Name)
			}
		}
	}
	if _, err := d.Reproduce(t.Context(), "quake", false); err == nil || !strings.Contains(err.Error(), "plain-del") {
		t.Errorf("an unknown name gives %v", err)
	}
	d.life = canceled
	if _, err := d.Reproduce(t.Context(), "clock", false); !errors.Is(err, errStopped) {
		t.Errorf("a demo that is over gives %v", err)
	}
}

func TestReproduceRepeatsWithALongerTTL(t *testing.T) {
	t.Parallel()
	var log []string
	f := Failure{play: func(_ context.Context, r *recorder, _ bool) error {
		r.cleanup(func() error { log = append(log, "cleanup"); return nil })
		r.step("", "", "TTL %v", r.ttl)
		log = append(log, "play")
		if len(log) == 1 {
			return errTooSlow
		}
		return nil
	}}
	trace, err := f.reproduce(t.Context(), Config{}, false)
	if err != nil || len(trace.Steps) != 1 || trace.Steps[0].Text != "TTL 4s" || strings.Join(log, " ") != "play cleanup play cleanup" {
		t.Errorf("error %v, trace %+v, log %q", err, trace, log)
	}
}
