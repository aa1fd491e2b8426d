package judge

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
)

// Waiters only lose time. Two holders may damage data, so that must be the status.
func TestWaitersDoNotHideAProvenOverlap(t *testing.T) {
	finding := func(id string, severity Severity) []Finding { return []Finding{{ID: id, Severity: severity}} }
	likely, known := Status{StatusBlocking, true}, Status{StatusBlocking, false}
	polled := Lock{State: Held, Flags: []Flag{Stuck}, Findings: finding(evidence.FindingLikelyWaiters, Medium)}
	unrenewed := Lock{State: Held, Findings: finding(evidence.FindingUnrenewed, Medium)}
	noTTL := Lock{State: Held, Flags: []Flag{NoExpiry}, Findings: finding(evidence.FindingUnrenewed, Medium)}
	traced, afterLoss := finding("overrun", High), finding(evidence.FindingRetaken, High)
	queued := Lock{State: Held, Flags: []Flag{Stuck}, Waiters: evidence.Known(2)}

	for _, c := range []struct {
		name        string
		lock        Lock
		overlap     []Finding
		alone, want Status
	}{
		{"polled, traced overlap", polled, traced, likely, Status{StatusTwoHolders, false}},
		{"unrenewed, traced overlap", unrenewed, traced, likely, Status{StatusTwoHolders, false}},
		{"no TTL, traced overlap", noTTL, traced, likely, Status{StatusTwoHolders, false}},
		{"known waiters, traced overlap", queued, traced, known, Status{StatusTwoHolders, false}},
		{"polled, reacquired after a loss", polled, afterLoss, likely, Status{StatusTwoHolders, true}},
		{"unrenewed, reacquired after a loss", unrenewed, afterLoss, likely, Status{StatusTwoHolders, true}},
		{"no TTL, reacquired after a loss", noTTL, afterLoss, likely, Status{StatusTwoHolders, true}},
		{"polled, suspected overrun", polled, finding("overrun", Medium), likely, likely},
		{"polled, reacquired after an expiry", polled, finding(evidence.FindingRetaken, Medium), likely, likely},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := c.lock
			if got := l.Status(); got != c.alone {
				t.Fatalf("without the overlap the status is %s, want %s", got, c.alone)
			}
			l.Findings = append(l.Findings, c.overlap...)
			got := l.Status()
			if got != c.want || !l.Is(c.want.String(), time.Time{}) {
				t.Errorf("the status is %s, want %s", got, c.want)
			}
			if !c.want.Unconfirmed && got.Rank() >= likely.Rank() {
				t.Errorf("%s does not sort before %s", got, likely)
			}
			if c.alone == known && (!l.Is(WordBlocking, time.Time{}) || !l.Is("blocking?", time.Time{})) {
				t.Error("a filter for blocking locks misses it")
			}
		})
	}
}
