package judge

import (
	"testing"
	"time"

	"dlock/inspect/internal/holds"
)

func TestStarvationNeedsOneWinnerAndALongWait(t *testing.T) {
	const waiter = "w:1"
	const long = 12 * time.Second
	thrice := []string{"a:1", "a:1", "a:1"}
	for name, c := range map[string]struct {
		holders     []string
		waited, ago time.Duration
		expire      bool
		want        string
	}{
		"one winner":               {holders: thrice, waited: long, want: "a"},
		"with a pool":              {holders: []string{"a:1", "a:2", "", "a:3"}, waited: long, want: "a"},
		"on the waiter's host":     {holders: []string{"w:2", "w:2", "w:2"}, waited: long, want: "w:2"},
		"a short wait":             {holders: thrice, waited: 9 * time.Second},
		"two holds":                {holders: thrice[:2], waited: long},
		"fair turns":               {holders: []string{"a:1", "b:1", "a:1", "a:1"}, waited: long},
		"fair turns on one host":   {holders: []string{"w:2", "w:3", "w:2", "w:2"}, waited: long},
		"a shared connection":      {holders: []string{waiter, waiter, waiter}, waited: long},
		"a leader without renewal": {holders: thrice, waited: long, expire: true},
		"an old trace":             {holders: thrice, waited: long, ago: time.Minute},
	} {
		l := Lock{State: Expired, Traced: &Traced{
			Waits: []TracedWait{{Addr: waiter, First: before(c.waited), Last: assessedAt, Count: 1}},
		}}
		for i, addr := range c.holders {
			start := before(time.Duration(len(c.holders)-i) * time.Second)
			h := TracedHold{Addr: addr, Start: start, End: start.Add(time.Second), Ending: holds.Released}
			if c.expire {
				h.Ending = holds.Expired
			}
			l.Traced.Holds = append(l.Traced.Holds, h)
		}
		a := l.Assess(nil, assessedAt.Add(c.ago))
		if a.SoleWinner != c.want || a.Suspect() != (c.want != "") || a.Status.Problem() {
			t.Errorf("%s: %+v", name, a)
		}
	}
}
