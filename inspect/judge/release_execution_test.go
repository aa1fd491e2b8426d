package judge

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestSum(t *testing.T) {
	outcomes := []Outcome{OutReleased, OutAlreadyGone, OutChanged, OutCameBack, OutRefused, OutNotReached}
	for _, n := range []int{1, 3, 5} {
		quorum := n/2 + 1
		nodes := make([]NodeOutcome, n)
		var fill func(int)
		check := func() {
			got := combineOutcomes(nodes, quorum)
			left := countOf(nodes, OutCameBack) + countOf(nodes, OutRefused) + countOf(nodes, OutNotReached)
			if released := countOf(nodes, OutReleased) > 0 && left < quorum; released != (got == OutReleased) {
				t.Fatalf("%v: %s", nodes, got)
			}
			if countOf(nodes, got) == 0 {
				t.Fatalf("%v: %s, which happened on no node", nodes, got)
			}
			if countOf(nodes, got) == n {
				return
			}
			if left >= quorum && (got == OutAlreadyGone || got == OutChanged) {
				t.Fatalf("%v: %s, though it may still be held", nodes, got)
			}
		}
		fill = func(at int) {
			if at == n {
				check()
				return
			}
			for _, o := range outcomes {
				nodes[at].Outcome = o
				fill(at + 1)
			}
		}
		fill(0)
	}
}

func TestConcerned(t *testing.T) {
	other, none, send, silent := Step{skipOutcome: OutChanged}, Step{skipOutcome: OutAlreadyGone}, Step{Send: true}, Step{Why: "connection refused"}
	for _, tt := range []struct {
		name     string
		steps    []Step
		outcomes []Outcome
		want     Outcome
	}{
		{"both sides gone", []Step{other, send, send}, []Outcome{OutChanged, OutAlreadyGone, OutAlreadyGone}, OutAlreadyGone},
		{"one side unreached", []Step{other, other, send}, []Outcome{OutChanged, OutChanged, OutNotReached}, OutNotReached},
		{"a free node and one that refuses", []Step{none, send, none}, []Outcome{OutAlreadyGone, OutRefused, OutAlreadyGone}, OutRefused},
		{"it changed where it was", []Step{none, send, send}, []Outcome{OutAlreadyGone, OutChanged, OutChanged}, OutChanged},
		{"nothing to be done", []Step{other, other, none}, []Outcome{OutChanged, OutChanged, OutAlreadyGone}, OutChanged},
		{"came back where it was not", []Step{none, none, send}, []Outcome{OutCameBack, OutCameBack, OutReleased}, OutCameBack},
		{"was silent and has nothing", []Step{silent, other, other}, []Outcome{OutAlreadyGone, OutChanged, OutChanged}, OutAlreadyGone},
	} {
		nodes := make([]NodeOutcome, len(tt.outcomes))
		for n, o := range tt.outcomes {
			nodes[n].Outcome = o
		}
		if got := combineOutcomes(relevantOutcomes(tt.steps, nodes), 2); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestCorrected(t *testing.T) {
	now := time.Now()
	same, other, gone := has("token", time.Second)(now), has("other", time.Second)(now), free(now)
	tests := []struct {
		before Outcome
		sent   bool
		seen   evidence.Sample
		want   Outcome
	}{
		{OutReleased, true, gone, OutReleased},
		{OutReleased, true, other, OutReleased},
		{OutReleased, true, same, OutCameBack},
		{OutAlreadyGone, false, same, OutCameBack},
		{OutChanged, true, same, OutCameBack},
		{OutRefused, true, same, OutRefused},
		{OutNotReached, true, same, OutNotReached},
		{OutNotReached, true, gone, OutReleased},
		{OutNotReached, false, gone, OutAlreadyGone},
		{OutNotReached, true, evidence.Sample{Presence: evidence.Forbidden}, OutNotReached},
		{OutNotReached, true, evidence.Sample{Presence: evidence.Present}, OutNotReached},
		{OutCameBack, true, gone, OutCameBack},
	}
	for _, tt := range tests {
		got := corrected(NodeOutcome{Outcome: tt.before}, tt.seen, Step{Send: tt.sent}, Plan{Token: "token"})
		if got.Outcome != tt.want {
			t.Errorf("%s, then %+v: %s, want %s", tt.before, tt.seen, got.Outcome, tt.want)
		}
	}
}

func TestAReleaseIsToldWithItsSending(t *testing.T) {
	sent := time.Unix(100, 0)
	x, _ := NewExecution(Plan{Operator: "ana@desk"}, 1, false, false, sent)
	e := x.Finish(nil, sent.Add(2*time.Second))
	if outcome, who, undo := e.Deed(); !e.At.Equal(sent) || who != "ana@desk" || undo || outcome != "not reached; deleted on 0 of 0 nodes" {
		t.Errorf("%+v", e)
	}
}

func TestAResultIsUnverifiedIfUnreadNodesDecide(t *testing.T) {
	// Each letter is a node's follow-up read: free, present, or none since the reply was lost.
	for reads, want := range map[string]bool{
		"f": false, "p": false, "?": true,
		"fff??": false, "ppp??": false, "ff???": true, "ffpp?": true, "fppp?": false,
	} {
		var p Plan
		for n := range reads {
			p.Steps = append(p.Steps, Step{Node: string(rune('a' + n)), Send: true, action: new(evidence.Action)})
		}
		e, _ := NewExecution(p, Majority(len(reads)), false, false, time.Time{})
		lost := &evidence.Failure{Cause: evidence.Unreachable}
		for n, read := range reads {
			e.Sent(n, 0, lost)
			switch read {
			case 'f':
				e.Saw(n, evidence.Sample{Presence: evidence.Absent})
			case 'p':
				e.Saw(n, evidence.Sample{Presence: evidence.Present})
			default:
				e.Missed(n, lost)
			}
		}
		e.Finish(nil, time.Time{})
		if e.Unverified != want {
			t.Errorf("%s: unverified is %v", reads, e.Unverified)
		}
	}
}
