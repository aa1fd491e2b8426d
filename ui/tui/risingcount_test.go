package tui

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

func TestARisingCountIsNotShownAsChangingHands(t *testing.T) {
	t.Parallel()
	ofCount := []string{"● HELD", "lock:a keeps changing its value", "changes a minute"}
	ofHolders := []string{"lock:a keeps changing hands", "handovers a minute"}
	for name, c := range map[string]struct {
		countsUp     bool
		acquisitions int
		want, not    []string
	}{
		"a rising count":      {true, 0, ofCount, ofHolders},
		"other numbers":       {false, 0, []string{"● HELD"}, ofCount[1:]},
		"traced acquisitions": {true, 3, ofHolders, ofCount[1:]},
	} {
		s := newScreen(t, 120, 36, plain, Config{})
		for second := range 12 {
			s.now = t0.Add(time.Duration(second) * time.Second)
			l := plainLock("lock:a", "h", time.Hour)
			l.Owners[0] = inspect.Owner{Token: strconv.Itoa(35 + second), Holds: true, Votes: l.Owners[0].Votes}
			l.HeldSince = s.now
			l.Findings = []inspect.Finding{{ID: evidence.FindingHot, Severity: inspect.Low}}
			if c.acquisitions > 0 {
				l.TraceResult = &inspect.TraceResult{At: s.now, Acquisitions: c.acquisitions}
			}
			l.History = []inspect.Event{{Kind: inspect.HandedOver}, {Kind: inspect.Taken}} // as after a hot period
			l.SetCountsUp(c.countsUp)
			snap := onNodes(1, l)
			snap.At = s.now
			snap.Seq += uint64(second)
			s.load(snap)
		}
		if c.acquisitions > 0 { // the summary then describes the present hold
			c.want = []string{"handovers a minute"}
		}
		s.mustShow(c.want...)
		for _, words := range c.not {
			if strings.Contains(s.view(), words) {
				t.Errorf("%s has %q:\n%s", name, words, s.view())
			}
		}
	}
}
