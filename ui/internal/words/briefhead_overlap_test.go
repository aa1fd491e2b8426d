package words

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestBriefOfABlockingLockLeadsWithAProvenOverlap(t *testing.T) {
	const advice = "Stop one of the holders."
	now := time.Unix(1_700_000_000, 0)
	likely := inspect.Finding{ID: "likely-waiters", Severity: inspect.Medium, Text: "Polled.", Advice: "Check its progress."}
	known := inspect.Finding{ID: "blocking", Severity: inspect.High, Text: "Awaited.", Advice: "Check its progress."}
	for _, c := range []struct {
		waiters        inspect.Finding
		overlap, label string
	}{
		{likely, "overrun", "TWO-HOLDERS"},
		{likely, "retaken", "TWO-HOLDERS?"},
		{known, "overrun", "TWO-HOLDERS"},
	} {
		l := &inspect.Lock{
			ID: inspect.ID{Key: "lock:job"}, State: inspect.Held, Flags: []inspect.Flag{inspect.Stuck}, HeldSince: now.Add(-time.Hour),
			Owners:   []inspect.Owner{{Token: "t", Holds: true}},
			Findings: []inspect.Finding{c.waiters, {ID: c.overlap, Severity: inspect.High, Text: "Two holds overlapped.", Advice: advice}},
		}
		if c.waiters == known {
			l.Waiters = inspect.Known(2)
		}
		s := inspect.Snapshot{At: now, Locks: []*inspect.Lock{l}}
		got := Briefing{Snapshot: &s, Now: now}.OfLock(l)
		if string(got.Head.Label) != c.label || got.Do.Text != advice {
			t.Errorf("%s and %s: %s, %q; want %s, %q", c.waiters.ID, c.overlap, got.Head.Label, got.Do.Text, c.label, advice)
		}
	}
}
