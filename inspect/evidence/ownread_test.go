package evidence

import (
	"testing"
	"time"
)

func TestOnlyAReadThatResetsTheIdleTimeHidesAnAccess(t *testing.T) {
	read := time.Unix(1e9, 0)
	for name, c := range map[string]struct {
		idle                    uint32
		access                  time.Duration // after the read, according to the next idle time
		seenIfReset, seenIfKept bool
	}{
		"the known access":                     {idle: 600, access: -600 * time.Second},
		"the known access, after a slow reply": {idle: 600, access: -597 * time.Second},
		"a recent known access":                {idle: 1, access: 0},
		"right after the read":                 {idle: 600, access: 0, seenIfKept: true},
		"rounded to before the read":           {idle: 600, access: -1300 * time.Millisecond, seenIfKept: true},
		"well after the read":                  {idle: 600, access: 2 * time.Second, seenIfReset: true, seenIfKept: true},
	} {
		for kept, want := range map[bool]bool{false: c.seenIfReset, true: c.seenIfKept} {
			trip := &Trip{Sent: read, Received: read, KeptIdleTimes: kept}
			before := Sample{Presence: Present, Asked: trip, Read: trip, Touched: trip, Idle: c.idle, IdleAsked: true}
			if TouchedBetween(before, read.Add(c.access)) != want {
				t.Errorf("%s, idle time kept %t: want %t", name, kept, want)
			}
		}
	}
}

// A watch reuses the lock of an equal answer, and would save that its read has kept the idle time.
func TestAReadThatFallsBackIsAnotherAnswer(t *testing.T) {
	kept := &Trip{Sent: time.Unix(1e9, 0), KeptIdleTimes: true}
	before := Sample{Presence: Present, Read: kept, Touched: kept}
	after := before
	after.Read = when(kept.Sent)
	if SameAnswer(before, after) {
		t.Error("the answers are equal")
	}
}
