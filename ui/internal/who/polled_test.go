package who

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
)

func second(n float64) time.Time { return epoch.Add(time.Duration(n * float64(time.Second))) }

func polledLock(key, token string, since, expiry float64) *inspect.Lock {
	return &inspect.Lock{
		ID: inspect.ID{Key: key}, State: inspect.Held, Owners: []inspect.Owner{{Token: token, Holds: true}},
		HeldSince: second(since), Expiry: inspect.Expiry{At: second(expiry)}, FullTTL: second(expiry).Sub(second(since)),
	}
}

// observe passes on a snapshot with one lock and new events.
func observe(p *Polled, at float64, l *inspect.Lock, events ...inspect.Event) {
	for i := range events {
		events[i].At, events[i].Key = second(at), l.ID.Key
	}
	p.Observe(inspect.Snapshot{At: second(at), Locks: []*inspect.Lock{l}, Events: events, EventsDropped: p.polling.Last.EventCount()})
}

func handover(cause inspect.Cause) inspect.Event {
	return inspect.Event{Kind: inspect.HandedOver, Token: tokenB, Reason: &inspect.Reason{Cause: cause}}
}

func TestPolledAlarmsAreFindings(t *testing.T) {
	for _, c := range []struct {
		name  string
		event inspect.Event
		want  string
	}{
		{"an overrun", handover(inspect.CauseAfterExpiry), "[overrun] expired"},
		{"a usual expiry", handover(inspect.CauseAfterExpiry | inspect.CauseExpected), "[] expired"},
		{"a restart", handover(inspect.CauseLost), "[lost] lost"},
		{"an eviction", handover(inspect.CauseEvicted), "[lost] unknown"},
		{"a release", inspect.Event{Kind: inspect.Released}, "[] released"},
	} {
		var p Polled
		observe(&p, 4.9, polledLock("k", tokenA, 0, 5))
		observe(&p, 5.3, polledLock("k", tokenB, 5.3, 10), c.event)
		r, ids := p.Join(Report{}, nil), []string{}
		for _, f := range r.Findings {
			ids = append(ids, f.ID)
		}
		if holds := r.Locks[0].Holds; len(holds) != 2 || fmt.Sprint(ids, " ", holds[0].Ending) != c.want {
			t.Errorf("%s: %v, %+v", c.name, ids, holds)
		}
	}
}

func TestSamplesNameThePolledHolds(t *testing.T) {
	var p Polled
	observe(&p, 4.9, polledLock("k", tokenA, 0.3, 5))
	observe(&p, 5.3, polledLock("k", tokenB, 5.3, 10), handover(inspect.CauseAfterExpiry))
	sampled := Report{Servers: []Server{{Samples: 1}}, Locks: []Lock{{Key: "k", Holds: []trace.Hold{
		{Addr: "10.0.0.1:1", TokenHash: trace.TokenHash(tokenA), Start: second(0), StartSeen: true, End: second(5.2), Ending: trace.Unknown},
		{Addr: "10.0.0.2:1", TokenHash: trace.TokenHash(tokenB), Start: second(5.1), StartSeen: true, End: second(6), Ending: trace.Released},
	}}}}
	r := p.Join(sampled, nil)
	if holds := r.Locks[0].Holds; len(holds) != 2 || holds[0].Ending != trace.Expired || !holds[0].Start.Equal(second(0)) || !holds[0].End.Equal(second(5)) {
		t.Errorf("%+v", holds)
	}
	// The addresses outlast the samples' history.
	for _, r := range []Report{r, p.Join(Report{}, nil)} {
		if len(r.Findings) != 1 || !slices.Equal(r.Findings[0].Clients, []string{"10.0.0.1:1", "10.0.0.2:1"}) {
			t.Errorf("%+v", r.Findings)
		}
	}
	sampled.Findings = []trace.Finding{{ID: trace.IDOverrun, Key: "k", Confidence: trace.Confirmed, Count: 1}}
	if all := p.Join(sampled, nil).Findings; len(all) != 1 || all[0].Count != 1 || all[0].Confidence != trace.Confirmed {
		t.Errorf("one incident from both sources: %+v", all)
	}
}

func TestAnExpiryIsAnOverrunOnlyInAGroupThatReleases(t *testing.T) {
	sampled := func(key string, h trace.Hold) Report {
		return Report{Servers: []Server{{Samples: 1}}, Locks: []Lock{{Key: key, Holds: []trace.Hold{h}}}}
	}
	released, expired := trace.Hold{Ending: trace.Released}, trace.Hold{Ending: trace.Expired}
	for name, c := range map[string]struct {
		report   Report
		renewals int
		polled   int64 // releases in the group
		want     bool
	}{
		"never released":                    {sampled("lock:job:2", expired), 0, 0, false},
		"a sampled release in the group":    {sampled("lock:job:2", released), 0, 0, true},
		"a late release in the group":       {sampled("lock:job:2", trace.Hold{Ending: trace.Expired, LateRelease: second(1)}), 0, 0, true},
		"a release in another group":        {sampled("lock:mail:2", released), 0, 0, false},
		"a polled release":                  {sampled("lock:job:2", expired), 0, 1, true},
		"a leader that renews":              {sampled("lock:job:2", expired), 3, 0, true},
		"no samples to show short releases": {Report{}, 0, 0, true},
	} {
		var p Polled
		first := polledLock("lock:job:1", tokenA, 0, 5)
		first.Renewals = c.renewals
		observe(&p, 4.9, first)
		observe(&p, 5.3, polledLock("lock:job:1", tokenB, 5.3, 10), handover(inspect.CauseAfterExpiry))
		p.polling.Last.Groups = inspect.Groups{{Pattern: "lock:job:*", Endings: inspect.Endings{Released: c.polled}}}
		r := p.Join(c.report, nil)
		if (len(r.Findings) == 1) != c.want || (len(r.NeverReleased()) == 1) == c.want {
			t.Errorf("%s: %+v, %+v", name, r.Findings, r.NeverReleased())
		}
		if later := p.Join(sampled("lock:job:2", expired), nil); c.want && c.report.Sampled() && len(later.Findings) != 1 {
			t.Errorf("%s: the finding ends with the history of the release", name)
		}
	}
}

func TestPolledHistoryIsBoundedAndKeepsIncidents(t *testing.T) {
	var p Polled
	observe(&p, 0, polledLock("k", tokenB, 0, 10), handover(inspect.CauseAfterExpiry))
	for i := range 3 * maxPolled {
		observe(&p, float64(i), polledLock(fmt.Sprint("lock:", i), tokenA, 0, 10), inspect.Event{Kind: inspect.Released})
	}
	if r := p.Join(Report{}, nil); len(p.keys) > maxPolled || len(r.Findings) != 1 {
		t.Errorf("%d keys, %+v", len(p.keys), r.Findings)
	}
}

func TestTheBudgetIsKeptForExpiries(t *testing.T) {
	var p Polled
	keeps := func(at, want float64) {
		t.Helper()
		if got := p.keep(second(at), func(string) bool { return true }); got != want {
			t.Errorf("at %g s: %g, want %g", at, got, want)
		}
	}
	l := polledLock("k", tokenA, 0, 30)
	observe(&p, 0, l)
	keeps(1, 0)
	keeps(20, keepRoutinely)
	observe(&p, 26, l)
	keeps(26, keepWhenLong)
	keeps(29.5, keepAtExpiry)
	l = polledLock("k", tokenB, 31, 1000)
	observe(&p, 31, l, handover(inspect.CauseAfterExpiry))
	keeps(40, keepAfterExpiry)
	observe(&p, 100, l)
	keeps(100, keepRoutinely)

	b := budget{rate: 3e5}
	if b.spend(burstBytes/2, epoch); b.spares(keepRoutinely, second(1)) || !b.spares(keepAfterExpiry, second(1)) || !b.spares(keepRoutinely, second(6)) {
		t.Error("half of the budget is not kept for expiries")
	}
}

func TestPausesGrow(t *testing.T) {
	var p pause
	var got []time.Duration
	for now := epoch; len(got) < 3; now = p.until {
		p.begin(now)
		p.begin(now) // the same write, seen twice
		got = append(got, p.length)
	}
	if p.begin(p.until.Add(2 * longestPause)); !slices.Equal(got, []time.Duration{firstPause, 2 * firstPause, 4 * firstPause}) || p.length != firstPause {
		t.Errorf("%v, then %v", got, p.length)
	}
}

func TestAHandoverInAGapIsNamedAndListedOnce(t *testing.T) {
	var p Polled
	observe(&p, 3, polledLock("k", tokenA, 0, 5))
	observe(&p, 6, &inspect.Lock{ID: inspect.ID{Key: "k"}, State: inspect.Expired})
	unseen := &inspect.Reason{Unseen: 4 * time.Second}
	observe(&p, 7, polledLock("k", tokenB, 7, 9), inspect.Event{Kind: inspect.Ended, Token: tokenA, Reason: unseen}, inspect.Event{Kind: inspect.Taken, Token: tokenB, Reason: unseen})
	sampled := trace.Hold{Addr: "10.0.0.1:1", TokenHash: trace.TokenHash(tokenA), Start: second(0), StartSeen: true, End: second(6.9), Ending: trace.Unknown}
	r := p.Join(Report{Servers: []Server{{Samples: 1}}, Locks: []Lock{{Key: "k", Holds: []trace.Hold{sampled}}}}, nil)
	if !slices.Equal(r.Polling.Gaps, []Gap{{"k", second(3), second(7)}}) || len(r.Locks[0].Holds) != 2 {
		t.Errorf("%v, %+v", r.Polling.Gaps, r.Locks[0].Holds)
	}
}

func TestAPolledReleaseIsInferred(t *testing.T) {
	var p Polled
	observe(&p, 1, polledLock("k", tokenA, 0, 30))
	observe(&p, 1.4, polledLock("k", tokenB, 1.4, 31), handover(0))
	if r := p.Join(Report{}, nil); !r.Locks[0].Holds[0].EndInferred || len(r.Polling.Gaps) > 0 {
		t.Errorf("%+v", r)
	}
}

func TestTheFixOfALossNeedsNoServerSettings(t *testing.T) {
	for _, cause := range []inspect.Cause{inspect.CauseLost, inspect.CauseLost | inspect.CauseFlushed} {
		var p Polled
		observe(&p, 1, polledLock("k", tokenA, 0, 30))
		observe(&p, 1.4, polledLock("k", tokenB, 1.4, 31), handover(cause))
		if fix := p.Join(Report{}, nil).Findings[0].Fix; strings.Contains(fix, "doctor") || !strings.Contains(fix, "persistence") || !strings.Contains(fix, "fencing token") {
			t.Errorf("%v: %s", cause.Names(), fix)
		}
	}
}
