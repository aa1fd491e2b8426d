package judge

import (
	"cmp"
	"reflect"
	"testing"
	"time"

	"dlock/inspect/evidence"

	"github.com/google/uuid"

	"dlock/lockcore"
)

// misleadingNames look like the clauses of an event's text.
func misleadingNames() []string {
	names := []string{
		"n2" + cameBack, "x; n2" + cameBack, "x; " + restDeleted + "; n1" + cameBack, unseen + "9s",
		anotherToken, "x" + sentBy + "y", undone + "restored", "x" + afterRestart,
	}
	for _, c := range append(lastClauses, splitOver) {
		for _, wording := range c.wordings {
			names = append(names, wording, "x; "+wording)
		}
	}
	return names
}

func TestNoNameChangesTheCausesOfAnEvent(t *testing.T) {
	for _, name := range misleadingNames() {
		s := newStage(t, 1, Rules{})
		s.step(has(lockcore.Token{UUID: uuid.New(), Ticket: s.now.UnixMicro(), Owner: name}.String(), time.Minute))
		l, _ := s.step(has("77bebbbb-93aa-4c1e-8e0b-55d1c02f0142", time.Minute))
		e := s.track.eventLog.events[0]
		if r := e.Why(); e.Kind != HandedOver || r.Cause != 0 || r.Unseen != 0 || r.From == "" || l.Retaken() {
			t.Errorf("a handover from %q: %+v, %+v", name, e, r)
		}

		x, _ := NewExecution(Plan{Operator: name}, 1, false, false, s.now)
		e = x.Finish(nil, s.now)
		if r := e.Why(); r.Cause != 0 || r.Operator != name {
			t.Errorf("a failed release by %q: %+v", name, r)
		}
	}
	if e := NodeLost(NodeStatus{State: NodeDown, Error: cannotRead + "x"}, time.Now()); e.Unreadable() {
		t.Error("a server's error changes the cause")
	}
}

func TestAnEventsTextGivesItsReasonBack(t *testing.T) {
	for _, c := range []struct {
		kind EventKind
		why  Reason
	}{
		{Taken, Reason{Note: "3 of 5 nodes"}},
		{Taken, Reason{Cause: CauseAfterLoss | CauseAfterExpiry, Unseen: 90 * time.Second, Note: "3 of 5 nodes"}},
		{Released, Reason{Cause: CauseLost | CauseRestDeleted, Unseen: 8 * time.Second, LostOn: []string{"n1", "n2", "n3"}, Note: "a; b"}},
		{Released, Reason{Cause: CauseEvicted}},
		{Ended, Reason{Cause: CauseSplitOver, Note: "1 of 5 nodes still stores a token, below quorum"}},
		{HandedOver, Reason{From: "web-3:4711"}},
		{HandedOver, Reason{Cause: CauseLost, LostOn: []string{"n1"}}},
		{HandedOver, Reason{Cause: CauseHot}},
		{NodeWentUp, Reason{Cause: CauseRestart, Note: "reachable again"}},
		{NodeFell, Reason{Cause: CauseUnreadable, Note: "NOAUTH"}},
		{Operator, Reason{Cause: CauseForced, Note: "key deleted", Operator: "ana@desk"}},
		{Operator, Reason{Note: "not reached; no release was confirmed"}},
		{Operator, Reason{Cause: CauseUndo | CauseRestored, Note: "restored"}},
	} {
		if text := c.why.Text(c.kind); !reflect.DeepEqual(parseText(c.kind, text), c.why) {
			t.Errorf("%s %q is read as %+v, want %+v", c.kind, text, parseText(c.kind, text), c.why)
		}
	}
	if r := parseText(HandedOver, "from n2"+cameBack); r.Cause != 0 {
		t.Errorf("a name in an older recording is read as %+v", r)
	}
}

func TestFactsOfStoredFindings(t *testing.T) {
	at := time.Unix(1000, 0)
	ago := func(d time.Duration) Finding { return Finding{At: happenedAt(at.Add(-d))} }
	restart := func(d time.Duration) Finding { f := ago(d); f.Restart = true; return f }
	for _, c := range []struct {
		id, text, timeless string
		want               Finding
	}{
		{"restarted", "n1 restarted <1s ago.", "n1 restarted.", restart(time.Second)},
		{"restarted", "n1 started 8m09s ago.", "n1 started.", ago(489 * time.Second)},
		{"restarted", "n1 started 3s ago with data loss.", "n1 started with data loss.", Finding{At: ago(3 * time.Second).At, Restart: true, DataLoss: true}},
		{"restarted", "n1 started 3s ago and may have lost locks.", "n1 started and may have lost locks.",
			Finding{At: ago(3 * time.Second).At, PossibleLoss: true}},
		{"clock-jump", "The clock on n1 jumped back by 5s, 2s ago: x.", "The clock on n1 jumped back by 5s: x.", ago(2 * time.Second)},
		{"not-serving", "n1 is reachable but not serving requests: lost 5s ago.", "", Finding{}},
		{"stuck", "Held for 11m, longer than 1.5s.", "", Finding{Threshold: 1500 * time.Millisecond}},
		{"stuck", "Held for 11m, longer than 10m; 3 renewals seen, the last 2s ago.", "", Finding{Threshold: 10 * time.Minute}},
		{"stuck", "Held for 11m, longer than 10m. With 5s left, x.", "", Finding{Threshold: 10 * time.Minute}},
		{"waiters", "4 clients are waiting for it, and their number keeps growing.", "4 clients are waiting for it.", Finding{Growing: true}},
	} {
		c.want.ID, c.want.Text = c.id, c.text
		c.want.Undated = c.timeless
		if c.timeless == "" {
			c.timeless = c.text
		}
		if got := (Finding{ID: c.id, Text: c.text}).Recovered(at); got != c.want || cmp.Or(got.Undated, got.Text) != c.timeless {
			t.Errorf("%q: %+v", c.text, got)
		}
	}
}

func TestAPossibleLockIsNeverBlocking(t *testing.T) {
	for _, doubt := range []Flag{"", Perhaps, Data} {
		l := &Lock{State: Held, Flags: []Flag{Stuck, doubt}, Waiters: evidence.Known(3)}
		if want := doubt == ""; l.Blocking() != want || l.Is(WordBlocking, time.Now()) != want {
			t.Errorf("with the flag %q: blocking %v", doubt, l.Blocking())
		}
		// Waiters that a trace confirms make a lock of a possible one, but not of data.
		l.Waiters = evidence.Maybe[int]{}
		l = l.WithTraceResult(TraceResult{Waiters: []TracedClient{{Certain: true, Count: 3}}})
		if want := doubt != Data; l.IsCertain() != want || l.Blocking() != want || l.hasFinding(WordBlocking) != want {
			t.Errorf("with the flag %q: blocking %v, findings %v", doubt, l.Blocking(), l.Findings)
		}
	}
}

func TestPlainEventsAreReadWithoutAllocating(t *testing.T) {
	for _, e := range []Event{{Kind: Taken, Text: "5 of 5 nodes"}, {Kind: Released}, {Kind: Ended}} {
		if n := testing.AllocsPerRun(10, func() { e.Status() }); n > 0 {
			t.Errorf("%s: %v allocations", e.Kind, n)
		}
	}
}
