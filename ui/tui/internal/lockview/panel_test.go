package lockview

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/tuitest"
)

// Owners are ordered by votes, so their order can change while their letters stay.
func TestAnAnswerStaysWithItsHolderWhenOwnersChangePlaces(t *testing.T) {
	l := &inspect.Lock{ID: inspect.ID{Key: "lock:x"}, State: inspect.Split, Votes: inspect.Votes{Need: 3, Agree: 2, Of: 5}, Owners: []inspect.Owner{
		{Token: "t1", Name: "running", Votes: []string{"n1", "n2"}}, {Token: "t2", Name: "dead", Votes: []string{"n3", "n4"}},
	}}
	s := tuitest.Fresh(5, *l)
	sc := tuitest.ContextOf(&s, 120, 36)
	sc.Letters, sc.Inquiries = new(words.Letters), screen.Inquiries{}
	want := map[string]holder.Answer{"running": {State: holder.Alive, At: tuitest.Ago(time.Second)}, "dead": {State: holder.Gone, At: tuitest.Ago(time.Second)}}
	for _, h := range screen.HoldsOf(l) {
		id := screen.HoldIDOf(h)
		sc.Inquiries[id] = &screen.Inquiry{Answers: map[screen.HoldID]holder.Answer{id: want[h.Owner.Name]}}
	}
	for range 2 {
		holders := words.Description(panelOf(sc, l).brief.Facts).All(words.FactHolder)
		if len(holders) != 2 {
			t.Fatalf("holders: %+v", holders)
		}
		for _, f := range holders {
			if verdict := want[string(f.Lead)].Verdict(); !strings.Contains(string(f.Text), string(verdict)) {
				t.Errorf("%s %s: got %q, want %q", f.Label, f.Lead, f.Text, verdict)
			}
		}
		slices.Reverse(l.Owners)
	}
}

func TestSortedListIsSummarisedUnlessItBeginsWithAProblem(t *testing.T) {
	healthy := tuitest.LockOf("lock:a", "hhh", inspect.Held, time.Minute)
	split := tuitest.LockOf("lock:z", "hhh", inspect.Split, time.Minute)
	s := tuitest.Fresh(5, healthy, split)
	sc := tuitest.ContextOf(&s, 120, 36)
	sc.Counts.Trouble = 1
	for name, c := range map[string]struct {
		view    *View
		summary bool
	}{
		"by severity":          {&View{Rows: []int{1, 0}}, false},
		"by severity, reverse": {&View{Rows: []int{0, 1}, Reverse: true}, true},
		"by name":              {&View{Rows: []int{0, 1}, By: ByName}, true},
		"by name, reverse":     {&View{Rows: []int{1, 0}, By: ByName, Reverse: true}, false},
	} {
		c.view.locks = s.Locks
		c.view.IDs = []inspect.ID{s.Locks[c.view.Rows[0]].ID, s.Locks[c.view.Rows[1]].ID}
		if c.view.Overview(&s, &sc.Counts) != c.summary {
			t.Errorf("%s: want summary %v", name, c.summary)
		}
	}
}

func TestThePanelGivesTheRiskOfADegradedLockOnce(t *testing.T) {
	const risk = "quorum is lost if n1, n2 or n3 fails"
	for name, flags := range map[string][]inspect.Flag{
		"healthy hold": {inspect.Degraded},
		"no TTL":       {inspect.Degraded, inspect.NoExpiry},
	} {
		for _, ttl := range []time.Duration{10 * time.Second, time.Hour} {
			l := tuitest.PlainLock("lock:a", "hhhff", ttl)
			l.HeldSince = tuitest.Ago(ttl / 10)
			l.Flags = flags
			l.Findings = []inspect.Finding{{ID: "degraded", Severity: inspect.Medium, Text: risk}}
			s := tuitest.Fresh(5, *l)
			sc := tuitest.ContextOf(&s, 120, 36)
			panel := strings.Join(panelOf(sc, l).lines(sc, 120, 30), "\n")
			if strings.Count(panel, risk) != 1 || strings.Count(panel, "DEGRADED") != 1 {
				t.Errorf("%s, %s:\n%s", name, ttl, panel)
			}
		}
	}
}

func TestADegradedLockKeepsItsAdviceWhenTheSurveyListsIt(t *testing.T) {
	const risk = "quorum is lost if n1, n2 or n3 fails"
	const advice = "Do not restart any node"
	l := tuitest.PlainLock("lock:a", "hhhff", 10*time.Minute)
	l.HeldSince = tuitest.Ago(2 * time.Minute)
	l.Flags = []inspect.Flag{inspect.Degraded}
	l.Findings = []inspect.Finding{{ID: "degraded", Severity: inspect.Medium, Text: risk, Advice: advice}}
	v := new(View)
	s := tuitest.Fresh(5, *l)
	s.At = tuitest.Ago(0)
	sc := show(v, s, 120, 36)
	sc.CaseOf = v.CaseOf
	c, listed := v.CaseOf(l)
	if !listed || !c.IsOnlyDegraded() {
		t.Fatalf("listed is %t; the survey should list the lock, with its missing votes", listed)
	}

	panel := strings.Join(panelOf(sc, l).lines(sc, 120, 30), "\n")
	if strings.Count(panel, risk) != 1 || !strings.Contains(panel, advice) {
		t.Errorf("want the risk once, and the advice:\n%s", panel)
	}
}
