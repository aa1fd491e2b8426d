package judge

import (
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
