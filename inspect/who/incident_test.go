package who

import (
	"fmt"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/judge"
	"dlock/inspect/trace"
)

func tracedOverrun(serial int, key string, from, to float64) trace.Incident {
	return trace.Incident{
		Finding: trace.Finding{ID: trace.IDOverrun, Key: key, Confidence: trace.Confirmed, Count: 1}, Serial: serial,
		Hold: trace.Hold{Addr: "10.0.0.1:1", TokenHash: trace.TokenHash(tokenA), Start: second(from), End: second(to)},
	}
}

// listed describes each incident by its number, second, confidence and victim.
func listed(r Report) string {
	var all []string
	for _, in := range r.Incidents {
		grade := ConfidenceWord(in.Confidence)
		if in.Withdrawn {
			grade = "withdrawn"
		}
		all = append(all, fmt.Sprintf("%d %s %g %s %s", in.Number, in.ID, in.At.Sub(epoch).Seconds(), grade, in.Victim))
	}
	return fmt.Sprintf("%q", all)
}

func TestAllSourcesOfOneHoldMakeOneIncident(t *testing.T) {
	p := newPolled()
	wantListed := func(want string) {
		t.Helper()
		if got := listed(p.Join(Report{}, nil)); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	ended(p, "k", 0.3, 5.2, trace.Expired)
	observe(p, 5.3, polledLock("k", tokenB, 5.3, 10), handover(inspect.CauseAfterExpiry))
	wantListed(`["1 overrun 5.2 suspected "]`)
	for _, voter := range []string{"n1", "n2", "n1"} {
		p.updateTraced(voter, []trace.Incident{tracedOverrun(1, "k", 0, 5)})
	}
	wantListed(`["1 overrun 5 confirmed 10.0.0.1:1"]`)
	// The next hold stores the same value.
	p.updateTraced("n2", []trace.Incident{tracedOverrun(2, "k", 5.1, 5.9)})
	wantListed(`["1 overrun 5 confirmed 10.0.0.1:1" "2 overrun 5.9 confirmed 10.0.0.1:1"]`)
	if f := p.Join(Report{}, nil).Findings; len(f) != 1 || f[0].Count != 2 {
		t.Errorf("%+v", f)
	}
}

func TestRefutedIncidentsAreWithdrawn(t *testing.T) {
	p := newPolled()
	ended(p, "k", 0, 5, trace.Expired)
	observe(p, 5.3, polledLock("k", tokenB, 5.3, 10), handover(inspect.CauseAfterExpiry))
	traced(p, trace.Hold{TokenHash: trace.TokenHash(tokenA), Start: second(0), StartSeen: true, End: second(4.95), Ending: trace.Released})

	overdue := polledLock("j", tokenA, 0, 3600)
	overdue.Findings = []inspect.Finding{{ID: "overdue", Severity: inspect.Medium}}
	observe(p, 50, overdue)
	observe(p, 51, overdue)
	observe(p, 60, polledLock("j", tokenA, 0, 3600))

	p.Join(Report{Findings: []trace.Finding{{ID: "near-ttl", Key: "i", Last: second(70)}}}, nil)
	if got := listed(p.Join(Report{}, nil)); got != `["1 overrun 5 withdrawn " "2 overdue 50 withdrawn " "3 near-ttl 70 withdrawn "]` {
		t.Error(got)
	}
}

func TestAFrequentBugDoesNotPushOutARareOne(t *testing.T) {
	p := newPolled()
	p.updateTraced("n1", []trace.Incident{tracedOverrun(0, "lock:rare", 0, 5)})
	sameGroup := tracedOverrun(1, "lock:order:1", 1, 6)
	sameGroup.ID = "foreign-release"
	p.updateTraced("n1", []trace.Incident{sameGroup})
	for i := 2; i < 2*maxListed; i++ {
		p.updateTraced("n1", []trace.Incident{tracedOverrun(i, fmt.Sprint("lock:order:", i), 10, 15)})
	}
	r := p.Join(Report{}, nil)
	if n := len(r.Incidents); n > maxListed || n+r.DroppedIncidents != 2*maxListed || r.Incidents[0].Key != "lock:rare" {
		t.Errorf("%d and %d dropped, first %s", n, r.DroppedIncidents, r.Incidents[0].Key)
	}
	if r.Incidents[1].ID != sameGroup.ID {
		t.Errorf("the rare bug of the same group is gone: %s", r.Incidents[1].ID)
	}
}

func TestPollingGoesOnReportingAfterManyKeys(t *testing.T) {
	p := newPolled()
	const keys = maxIncidents + 10
	for i := range keys {
		key, at := fmt.Sprint("lock:order:", i), float64(10*i)
		ended(p, key, at, at+5, trace.Lost)
		observe(p, at+5.3, polledLock(key, tokenB, at+5.3, at+10), handover(judge.CauseLost))
	}
	if r := p.Join(Report{}, nil); len(r.Incidents) != keys || len(r.Findings) != maxIncidents || !r.MoreFindings {
		t.Errorf("%d incidents, %d findings", len(r.Incidents), len(r.Findings))
	}
}

func TestThePolledFixNamesTheSettingOfTheLibrary(t *testing.T) {
	p, next := newPolled(), polledLock("k", tokenB, 5.3, 10)
	next.Library, next.Confidence = "shedlock", dialect.Likely
	ended(p, "k", 0, 5, trace.Expired)
	observe(p, 5.3, next, handover(inspect.CauseAfterExpiry))
	if fix := p.Join(Report{}, nil).Incidents[0].Fix; !strings.Contains(fix, "lockAtMostFor") {
		t.Error(fix)
	}
}
