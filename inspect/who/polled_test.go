package who

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/trace"
)

func second(n float64) time.Time { return epoch.Add(time.Duration(n * float64(time.Second))) }

func polledLock(key, token string, since, expiry float64) *inspect.Lock {
	return &inspect.Lock{
		ID: inspect.ID{Key: key}, State: inspect.Held, Owners: []inspect.Owner{{Token: token, Holds: true}},
		HeldSince: second(since), Expiry: inspect.Expiry{At: second(expiry)}, FullTTL: second(expiry).Sub(second(since)),
	}
}

func newPolled() *Polled { return &Polled{log: new(inspect.HoldLog)} }

// ended logs a hold of tokenA, as the inspector does before its snapshot.
func ended(p *Polled, key string, from, to float64, ending trace.Ending) {
	h := trace.Hold{TokenHash: trace.TokenHash(tokenA), Start: second(from), StartSeen: true, End: second(to), Ending: ending}
	p.log.Polled(key, h, second(to), time.Second)
}

// traced logs the holds that a trace has seen of the key k.
func traced(p *Polled, holds ...trace.Hold) {
	source := p.log.NewTrace()
	for _, h := range holds {
		source.Observe("k", nil, h, h.End)
	}
}

func sampledReport() Report {
	return Report{Servers: []Server{{Samples: 1}}, Locks: []Lock{{Key: "k"}}}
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

func findingIDs(r Report) string {
	var ids []string
	for _, f := range r.Findings {
		ids = append(ids, f.ID)
	}
	return strings.Join(ids, " ")
}

func TestPolledAlarmsAreFindings(t *testing.T) {
	for _, c := range []struct {
		name   string
		ending trace.Ending
		event  inspect.Event
		want   string
	}{
		{"an overrun", trace.Expired, handover(inspect.CauseAfterExpiry), "overrun"},
		{"a usual expiry", trace.Expired, handover(inspect.CauseAfterExpiry | inspect.CauseExpected), ""},
		{"an expiry that a later release explains", trace.Expired,
			inspect.Event{Kind: inspect.AlarmRaised, Reason: &inspect.Reason{Cause: inspect.CauseAfterExpiry}}, "overrun"},
		{"a restart", trace.Lost, handover(judge.CauseLost), "lost"},
		{"an eviction", trace.Unknown, handover(judge.CauseEvicted), "lost"},
		{"a release", trace.Released, inspect.Event{Kind: inspect.Released}, ""},
	} {
		p := newPolled()
		observe(p, 4.9, polledLock("k", tokenA, 0, 5))
		ended(p, "k", 0, 5, c.ending)
		observe(p, 5.3, polledLock("k", tokenB, 5.3, 10), c.event)
		r := p.Join(Report{}, nil)
		if holds := r.Locks[0].Holds; len(holds) != 2 || holds[0].Ending != c.ending || findingIDs(r) != c.want {
			t.Errorf("%s: %v, %+v", c.name, findingIDs(r), holds)
		}
	}
}

func TestSamplesNameThePolledHolds(t *testing.T) {
	p := newPolled()
	ended(p, "k", 0.3, 5, trace.Expired)
	observe(p, 5.3, polledLock("k", tokenB, 5.3, 10), handover(inspect.CauseAfterExpiry))
	traced(p,
		trace.Hold{Addr: "10.0.0.1:1", TokenHash: trace.TokenHash(tokenA), Start: second(0), StartSeen: true, End: second(5.2), Ending: trace.Unknown},
		trace.Hold{Addr: "10.0.0.2:1", TokenHash: trace.TokenHash(tokenB), Start: second(5.1), StartSeen: true, End: second(6), Ending: trace.Released})
	sampled := sampledReport()
	r := p.Join(sampled, nil)
	if holds := r.Locks[0].Holds; len(holds) != 2 || holds[0].Ending != trace.Expired || !holds[0].Start.Equal(second(0)) || !holds[0].End.Equal(second(5)) {
		t.Errorf("%+v", holds)
	}
	// The addresses outlast the history.
	for i := range trace.MaxHistory {
		ended(p, "k", float64(100+10*i), float64(101+10*i), trace.Released)
	}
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

func TestAPolledOverrunInAJobQueueBlamesNoProducer(t *testing.T) {
	p, next := newPolled(), polledLock("k", tokenB, 5.3, 10)
	next.Library, next.Confidence = "redis-py", dialect.Likely
	ended(p, "k", 0, 5, trace.Expired)
	observe(p, 5.3, next, handover(inspect.CauseAfterExpiry))
	in := p.Join(Report{Locks: []Lock{{Key: "k", State: next, jobQueue: true}}}, nil).Incidents[0]
	if !strings.HasPrefix(in.Summary, trace.JobExpirySummary) || !strings.Contains(in.Fix, "queue") || strings.Contains(in.Fix, "redis-py") {
		t.Errorf("%s Fix: %s", in.Summary, in.Fix)
	}
}

func TestATracedReleaseWithdrawsAPolledAlarm(t *testing.T) {
	for ending, cause := range map[trace.Ending]inspect.Cause{trace.Expired: inspect.CauseAfterExpiry, trace.Lost: judge.CauseLost} {
		p := newPolled()
		ended(p, "k", 0, 5, ending)
		observe(p, 5.3, polledLock("k", tokenB, 5.3, 10), handover(cause))
		before := findingIDs(p.Join(sampledReport(), nil))
		traced(p, trace.Hold{
			Addr: "10.0.0.1:1", TokenHash: trace.TokenHash(tokenA), Start: second(0), StartSeen: true, End: second(4.95), Ending: trace.Released,
		})
		if after := findingIDs(p.Join(sampledReport(), nil)); before == "" || after != "" {
			t.Errorf("%s: %q, then %q", ending, before, after)
		}
	}
}

func TestAKeyThatOnlyExpiresIsNamedUntilItsGroupReleases(t *testing.T) {
	p := newPolled()
	ended(p, "lock:job:1", 0, 5, trace.Expired)
	observe(p, 5.3, polledLock("lock:job:1", tokenB, 5.3, 10), handover(inspect.CauseAfterExpiry|inspect.CauseExpected))
	for _, c := range []struct {
		released string
		want     int
	}{{"lock:mail:2", 1}, {"lock:job:2", 0}} {
		ended(p, c.released, 6, 7, trace.Released)
		if named := p.Join(Report{}, nil).NeverReleased(); len(named) != c.want {
			t.Errorf("after a release of %s: %+v", c.released, named)
		}
	}
}

func TestIncidentsOutlastTheLog(t *testing.T) {
	p := newPolled()
	ended(p, "k", -5, 0, trace.Expired)
	observe(p, 0, polledLock("k", tokenB, 0, 10), handover(inspect.CauseAfterExpiry))
	const many = 20_000
	for i := range many {
		ended(p, fmt.Sprint("lock:", i), 1, 2, trace.Released)
	}
	if r := p.Join(Report{}, nil); len(p.log.Keys()) > many/2 || findingIDs(r) != "overrun" {
		t.Errorf("%d keys, %+v", len(p.log.Keys()), r.Findings)
	}
}

func TestAStuckLockIsAHighFinding(t *testing.T) {
	overdue := polledLock("k", tokenA, 0, 3600)
	overdue.Findings = []inspect.Finding{{ID: "overdue", Severity: inspect.Medium, Text: "Evidence."}}
	for name, c := range map[string]struct {
		then *inspect.Lock
		want string
	}{
		"it lasts":      {overdue, "Evidence."},
		"it has ended":  {polledLock("k", tokenB, 60, 3660), "Until " + second(50).Format(time.TimeOnly) + ": Evidence."},
		"it is refuted": {polledLock("k", tokenA, 0, 3600), ""},
	} {
		p := newPolled()
		observe(p, 50, overdue)
		observe(p, 60, c.then)
		all := p.Join(Report{}, nil).Findings
		if len(all) != min(1, len(c.want)) || len(all) == 1 && (all[0].Summary != c.want || all[0].Severity != "high" || all[0].Count != 1) {
			t.Errorf("%s: %+v", name, all)
		}
	}
}

func TestTheBudgetIsKeptForExpiries(t *testing.T) {
	p := newPolled()
	keeps := func(at, want float64) {
		t.Helper()
		if got := p.keep(second(at), func(string) bool { return true }); got != want {
			t.Errorf("at %g s: %g, want %g", at, got, want)
		}
	}
	l := polledLock("k", tokenA, 0, 30)
	observe(p, 0, l)
	keeps(1, 0)
	keeps(20, keepRoutinely)
	observe(p, 26, l)
	keeps(26, keepWhenLong)
	keeps(29.5, keepAtExpiry)
	l = polledLock("k", tokenB, 31, 1000)
	ended(p, "k", 0, 30, trace.Expired)
	observe(p, 31, l, handover(inspect.CauseAfterExpiry))
	keeps(40, keepAfterExpiry)
	observe(p, 100, l)
	keeps(100, keepRoutinely)

	b := budget{rate: 3e5}
	b.spend(burstBytes/2, epoch)
	if b.spares(keepRoutinely, second(1)) || !b.spares(keepAfterExpiry, second(1)) || !b.spares(keepRoutinely, second(6)) {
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
	p.begin(p.until.Add(2 * longestPause))
	if !slices.Equal(got, []time.Duration{firstPause, 2 * firstPause, 4 * firstPause}) || p.length != firstPause {
		t.Errorf("%v, then %v", got, p.length)
	}
}

func TestAHandoverInAGapIsNamedAndListedOnce(t *testing.T) {
	p := newPolled()
	observe(p, 3, polledLock("k", tokenA, 0, 5))
	observe(p, 6, &inspect.Lock{ID: inspect.ID{Key: "k"}, State: inspect.Expired})
	unseen := &inspect.Reason{Unseen: 4 * time.Second}
	observe(p, 7, polledLock("k", tokenB, 7, 9), inspect.Event{Kind: inspect.Ended, Token: tokenA, Reason: unseen},
		inspect.Event{Kind: inspect.Taken, Token: tokenB, Reason: unseen})
	sampled := trace.Hold{Addr: "10.0.0.1:1", TokenHash: trace.TokenHash(tokenA), Start: second(0), StartSeen: true, End: second(6.9), Ending: trace.Unknown}
	traced(p, sampled)
	ended(p, "k", 0, 5, trace.Unknown)
	r := p.Join(sampledReport(), nil)
	if !slices.Equal(r.Polling.Gaps, []Gap{{"k", second(3), second(7)}}) || len(r.Locks[0].Holds) != 2 {
		t.Errorf("%v, %+v", r.Polling.Gaps, r.Locks[0].Holds)
	}
}

// denying returns a snapshot in which a node denies access to the key k, and the lock has this state.
func denying(at float64, state inspect.State) inspect.Snapshot {
	return inspect.Snapshot{
		At: second(at), Interval: time.Second,
		Findings: []inspect.NodeFinding{{Finding: inspect.Finding{ID: evidence.FindingForbiddenKeys}}},
		Locks: []*inspect.Lock{
			polledLock("readable", tokenA, 0, 5),
			{ID: inspect.ID{Key: "k"}, State: state, Copies: []inspect.Copy{{Answer: inspect.AnswerDenied}}},
		},
	}
}

func TestTimeWithDeniedLocksIsCounted(t *testing.T) {
	for name, c := range map[string]struct {
		then          inspect.Snapshot
		blind, denied time.Duration
	}{
		"a lock is denied":             {denying(1, inspect.Unknown), 0, time.Second},
		"a minority denies it":         {denying(1, inspect.Held), 0, 0},
		"a pause is not counted twice": {denying(10, inspect.Unknown), 10 * time.Second, 0},
		"only other keys are denied":   {inspect.Snapshot{At: second(1), Scan: inspect.Progress{Denied: 3}}, 0, 0},
	} {
		p := newPolled()
		observe(p, 0, polledLock("k", tokenA, 0, 30))
		p.Observe(c.then)
		if p.polling.Blind != c.blind || p.polling.Denied != c.denied {
			t.Errorf("%s: blind for %s, denied for %s", name, p.polling.Blind, p.polling.Denied)
		}
	}
}

func TestOnlyTheDeniedLockHasAGap(t *testing.T) {
	for key, want := range map[string]int{"k": 1, "readable": 0} {
		p := newPolled()
		p.Observe(denying(6, inspect.Unknown))
		unseen := &inspect.Reason{Unseen: 4 * time.Second}
		observe(p, 7, polledLock(key, tokenB, 7, 9), inspect.Event{Kind: inspect.Ended, Token: tokenA, Reason: unseen},
			inspect.Event{Kind: inspect.Taken, Token: tokenB, Reason: unseen})
		if len(p.polling.Gaps) != want {
			t.Errorf("%s: %v", key, p.polling.Gaps)
		}
	}
}

func TestTheFixOfALossNeedsNoServerSettings(t *testing.T) {
	for _, cause := range []inspect.Cause{judge.CauseLost, judge.CauseLost | inspect.CauseFlushed} {
		p := newPolled()
		observe(p, 1, polledLock("k", tokenA, 0, 30))
		ended(p, "k", 0, 1.4, trace.Lost)
		observe(p, 1.4, polledLock("k", tokenB, 1.4, 31), handover(cause))
		if fix := p.Join(Report{}, nil).Findings[0].Fix; strings.Contains(fix, "doctor") ||
			!strings.Contains(fix, "persistence") || !strings.Contains(fix, "fencing token") {
			t.Errorf("%v: %s", cause.Names(), fix)
		}
	}
}

func TestOutagesAreJoinedAndBounded(t *testing.T) {
	at := func(seconds int) time.Time { return epoch.Add(time.Duration(seconds) * time.Second) }
	var p Polling
	for i := range 2 * maxOutages {
		p.addBlind(at(10*i), at(10*i+1))
		p.addBlind(at(10*i+1), at(10*i+3))
	}
	last := Outage{at(10 * (maxOutages - 1)), at(10*(maxOutages-1) + 3)}
	if len(p.Outages) != maxOutages || p.Outages[maxOutages-1] != last || p.Blind != 2*maxOutages*3*time.Second {
		t.Errorf("%+v", p)
	}
}
