package judge

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestOnlyAWholeNumberThatKeepsRisingCountsUp(t *testing.T) {
	// Each value is read once, so the longer series are those of a hot lock. A dash is a free key.
	for values, want := range map[string]bool{
		"35 36":                       true,
		"1 3 7 8 12 12 20 31":         true,
		"35 35":                       false,
		"4200 4202 4201 4300":         false,
		"1 3 7 8 12 - 20 31":          false,
		"1772421600 1772421602":       false,
		"1772421600000 1772421602000": false,
		"35.5 36.5":                   false,
		"web-1 web-2":                 false,
	} {
		s := newStage(t, 1, Rules{})
		var l Lock
		for value := range strings.FieldsSeq(values) {
			reply := has(value, time.Minute)
			if value == "-" {
				reply = free
			}
			l, _ = s.step(reply)
		}
		if got := l.Assess(nil, s.now).CountsUp; got != want {
			t.Errorf("%s: CountsUp is %v", values, got)
		}
	}
}

func TestTheEndOfAHotPeriodIsNoAcquisitionOfARisingCount(t *testing.T) {
	taken := Event{Kind: Taken}
	hot := Event{Kind: HandedOver}
	for name, c := range map[string]struct {
		history        []Event
		countsUp, want bool
	}{
		"after a hot period":        {[]Event{hot, taken}, true, false},
		"after events were dropped": {slices.Repeat([]Event{taken, hot}, maxEventsPerLock/2), true, false},
		"the first event":           {[]Event{taken, hot}, true, true},
		"no rising count":           {[]Event{hot, taken}, false, true},
	} {
		l := Lock{History: c.history, countsUp: c.countsUp}
		if l.WasTaken() != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}
