package judge

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestASavedAgeComesWithItsRenewal(t *testing.T) {
	const s = time.Second
	now := time.Now()
	for name, c := range map[string]struct {
		heldAt, renewed time.Time
		want            StatusName
	}{
		"a leader":                     {now.Add(-time.Hour), now.Add(-4 * s), StatusLongHeld},
		"its renewals have stopped":    {now.Add(-time.Hour), now.Add(-25 * s), StatusBlocking},
		"no renewal was seen":          {now.Add(-time.Hour), time.Time{}, StatusBlocking},
		"a renewal of an earlier hold": {now.Add(-2 * s), now.Add(-4 * s), StatusHeld},
		"the age does not continue":    {time.Time{}, now.Add(-4 * s), StatusHeld},
	} {
		stage := newStage(t, 1, Rules{
			Memory: &fakeMemory{own: c.heldAt, word: c.heldAt, renewed: c.renewed, period: 10 * s},
		})
		stage.now = now
		l, _ := stage.after(0, has("aaaa", 26*s))
		l.Waiters = evidence.Known(1)
		if l.Status().Name != c.want || (l.Renewals > 0) != (c.want == StatusLongHeld) {
			t.Errorf("%s: %s, %d renewals", name, l.Status(), l.Renewals)
		}
	}
}
