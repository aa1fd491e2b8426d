package holds

import (
	"testing"
	"time"
)

func TestAHangExcusesOnlyTheExpiryOfItsOwnHold(t *testing.T) {
	seen := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		start, end time.Duration
		startSeen  bool
		dropped    string
		want       bool
	}{
		"its own":                     {start: -time.Minute, end: 10 * time.Second, startSeen: true, want: true},
		"as a later sample has it":    {start: time.Second, end: 10 * time.Second, want: true},
		"a later one":                 {start: time.Minute, end: 2 * time.Minute, startSeen: true},
		"an earlier one":              {start: -time.Hour, end: -time.Minute, startSeen: true},
		"withdrawn":                   {start: -time.Minute, end: 10 * time.Second, dropped: "hung"},
		"the next holder's withdrawn": {start: -time.Minute, end: 10 * time.Second, dropped: "next", want: true},
	} {
		var l Log
		l.RecordHang("k", "hung", seen)
		l.DropHang("k", c.dropped)
		h := Hold{TokenHash: "hung", Ending: Expired, Start: seen.Add(c.start), End: seen.Add(c.end), StartSeen: c.startSeen}
		if got := l.EndsHang("k", h); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
