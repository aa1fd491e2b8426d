package whocmd

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/output"
)

func TestIncrementsAreNotCountedAsEndedHolds(t *testing.T) {
	asCount := []string{"for 8.0s. ", "lock:a keeps changing its value", "cannot tell whether"}
	asHolds := []string{"8 holds ended", "No lock bug was seen on lock:a"}
	for name, c := range map[string]struct {
		change   func(*who.Lock)
		countsUp bool
	}{
		"a rising count":        {func(*who.Lock) {}, true},
		"a count that fell":     {func(l *who.Lock) { l.State.SetCountsUp(false) }, false},
		"a sampled acquisition": {func(l *who.Lock) { l.Acquisitions = 1 }, false},
		"a sampled release":     {func(l *who.Lock) { l.Holds[0].EndInferred = false }, false},
	} {
		l := incrementedLock()
		c.change(&l)
		got := summaryOf(l, "lock:a")
		for _, part := range slices.Concat(asCount, asHolds) {
			isWanted := slices.Contains(asCount, part) == c.countsUp
			if strings.Contains(got, part) != isWanted {
				t.Errorf("%s, about %q:\n%s", name, part, got)
			}
		}
	}
}

func TestTheHoldsOfARisingCountAreListedOnlyWithoutSamples(t *testing.T) {
	const table, limit = "AFTER PREVIOUS", "Polling takes each new value for a release and a new hold."
	for _, samples := range []int{0, 1} {
		r := resultOf(incrementedLock(), "lock:a")
		r.Servers = []who.Server{{Samples: samples}}
		got := r.printed()
		if strings.Contains(got, table) != (samples == 0) || strings.Contains(got, limit) != (samples == 0) {
			t.Errorf("%d samples:\n%s", samples, got)
		}
	}
}

func TestIncrementsDoNotShowThatThereWasNoBug(t *testing.T) {
	got := summaryOf(incrementedLock())
	if strings.Contains(got, "No lock bug was seen") || !strings.Contains(got, "cannot tell whether") {
		t.Error(got)
	}
}

func TestAPossibleCounterIsMentionedOnlyIfItIsNamed(t *testing.T) {
	l := incrementedLock()
	l.State.Flags = []inspect.Flag{inspect.Data}
	const sentence = "keeps changing its value"
	if strings.Contains(summaryOf(l), sentence) || !strings.Contains(summaryOf(l, "lock:a"), sentence) {
		t.Error(summaryOf(l), summaryOf(l, "lock:a"))
	}
}

func incrementedLock() who.Lock {
	state := &inspect.Lock{
		ID:         inspect.ID{Key: "lock:a"},
		State:      inspect.Held,
		Confidence: dialect.Likely,
		Owners:     []inspect.Owner{{Token: "35", Holds: true}},
		History:    []inspect.Event{{Kind: inspect.HandedOver}},
	}
	state.SetCountsUp(true)
	hold := trace.Hold{Start: midnight, End: midnight.Add(time.Second), Ending: trace.Released, EndInferred: true}
	return who.Lock{Key: "lock:a", At: midnight.Add(8 * time.Second), State: state, Holds: []trace.Hold{hold}}
}

func summaryOf(l who.Lock, named ...string) string { return resultOf(l, named...).printed() }

func resultOf(l who.Lock, named ...string) result {
	polling := &who.Polling{Began: midnight, Holds: 8, Last: inspect.Snapshot{Locks: []*inspect.Lock{l.State}}}
	report := who.Report{Began: midnight, At: l.At, Locks: []who.Lock{l}, Polling: polling}
	return result{Report: report, named: named}
}

func (r result) printed() string {
	page := new(output.Page)
	printer{Page: page, result: r}.summary(r.named)
	return page.String()
}
