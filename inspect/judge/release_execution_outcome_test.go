package judge

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// A nodeStory is what happens to one step of a release.
type nodeStory []func(e *Execution, step int)

func replies(effect dialect.Effect) func(*Execution, int) {
	return func(e *Execution, step int) { e.Sent(step, effect, nil) }
}

func failsWith(f evidence.Failure) func(*Execution, int) {
	return func(e *Execution, step int) { e.Sent(step, 0, &f) }
}

func thenShows(s evidence.Sample) func(*Execution, int) {
	return func(e *Execution, step int) { e.Saw(step, s) }
}

func thenMisses(cause evidence.Cause) func(*Execution, int) {
	return func(e *Execution, step int) { e.Missed(step, &evidence.Failure{Cause: cause}) }
}

func newRunIDAfter(d time.Duration) func(*Execution, int) {
	return func(e *Execution, step int) {
		e.Nodes[step].Addr = "old:6379"
		e.SawServer(step, evidence.Facts{Replaced: plannedAt.Add(d)})
	}
}

func isWritten(e *Execution, step int)  { e.Changed(step, ChangeWritten) }
func isReplaced(e *Execution, step int) { e.Replaced(step, "new:6379") }

var (
	deletes      = replies(dialect.Deleted)
	losesReply   = failsWith(evidence.Failure{Cause: evidence.TimedOut})
	isDown       = failsWith(evidence.Failure{Cause: evidence.Unreachable, Unsent: true})
	rejects      = failsWith(evidence.Failure{Cause: evidence.Denied, Text: "NOPERM"})
	thenFree     = thenShows(free(plannedAt))
	thenOther    = thenShows(has("another", time.Minute)(plannedAt))
	thenDenies   = thenShows(evidence.Sample{Presence: evidence.Forbidden})
	thenUnread   = thenShows(evidence.Sample{Presence: evidence.Present})
	thenOne      = thenShows(has("1", time.Minute)(plannedAt))
	thenTheToken = thenShows(has(randomToken, time.Minute)(plannedAt))
)

func executed(p Plan, stories ...nodeStory) *Execution {
	e, _ := NewExecution(p, Majority(len(stories)), false, false, plannedAt)
	for step, story := range stories {
		for _, happen := range story {
			happen(e, step)
		}
	}
	return e
}

func planOnNodes(t *testing.T, token string, nodes int) Plan {
	copies := make([]Copy, nodes)
	for i := range copies {
		copies[i] = copyWith(token, inAMinute)
	}
	return mustPlan(t, heldBy(token, copies...))
}

// traits lists what is true of a finished release.
func (e *Execution) traits() string {
	var traits []string
	for _, trait := range []struct {
		name    string
		applies bool
	}{
		{"freed", e.Freed}, {"reacquired", e.Reacquired}, {"superseded", e.Superseded()}, {"unchecked", e.Nodes[0].Unchecked},
		{"failover", e.FailedOver()}, {"unsettled", !e.Settled()},
	} {
		if trait.applies {
			traits = append(traits, trait.name)
		}
	}
	return strings.Join(traits, " ")
}

func TestTheOutcomeOfARelease(t *testing.T) {
	gone, other := replies(dialect.Gone), replies(dialect.Other)
	cutShort := failsWith(evidence.Failure{Cause: evidence.Denied, Text: "NOPERM in a script"})
	freed, stays := nodeStory{deletes, thenFree}, nodeStory{isWritten, thenOne}
	newRunID := newRunIDAfter(time.Millisecond)
	for name, c := range map[string]struct {
		token   string
		stories []nodeStory
		outcome Outcome
		traits  string
	}{
		"deleted":                   {"1", []nodeStory{freed}, OutReleased, "freed unsettled"},
		"a waiter has it":           {"1", []nodeStory{{deletes, thenOther}}, OutReleased, "reacquired unsettled"},
		"with the same value":       {"1", []nodeStory{{deletes, thenOne}}, OutReleased, "reacquired unsettled"},
		"the token is back":         {randomToken, []nodeStory{{deletes, thenTheToken}}, OutCameBack, ""},
		"the check is denied":       {"1", []nodeStory{{deletes, thenDenies}}, OutReleased, "unchecked unsettled"},
		"gone, and denied":          {"1", []nodeStory{{gone, thenDenies}}, OutAlreadyGone, ""},
		"gone, and taken":           {"1", []nodeStory{{gone, thenOne}}, OutAlreadyGone, ""},
		"written":                   {"1", []nodeStory{stays}, OutChanged, "superseded"},
		"written, unique":           {randomToken, []nodeStory{{isWritten, thenTheToken}}, OutChanged, "superseded"},
		"written, and unread":       {"1", []nodeStory{{isWritten, thenUnread}}, OutChanged, "superseded"},
		"written by another":        {"1", []nodeStory{{isWritten, thenOther}}, OutChanged, ""},
		"written by a DEL":          {"1", []nodeStory{{isWritten, thenFree}}, OutAlreadyGone, "freed"},
		"another's, then free":      {"1", []nodeStory{{other, thenFree}}, OutChanged, "freed"},
		"another's, then the value": {"1", []nodeStory{{other, thenOne}}, OutChanged, ""},
		"no reply":                  {"1", []nodeStory{{losesReply, thenMisses(evidence.Unreachable)}}, OutNotReached, "unsettled"},
		"no reply, and hangs":       {"1", []nodeStory{{losesReply, thenMisses(evidence.TimedOut)}}, OutNotReached, ""},
		"no reply, still there":     {"1", []nodeStory{{losesReply, thenOne}}, OutNotReached, ""},
		"no reply, but deleted":     {"1", []nodeStory{{losesReply, thenFree}}, OutReleased, "freed unsettled"},
		"not sent":                  {"1", []nodeStory{{isDown}}, OutNotReached, ""},
		"not sent, but gone":        {"1", []nodeStory{{isDown, thenFree}}, OutAlreadyGone, "freed"},
		"rejected, then free":       {"1", []nodeStory{{rejects, thenFree}}, OutRefused, "freed"},
		"rejected halfway":          {"1", []nodeStory{{cutShort, thenFree}}, OutReleased, "freed unsettled"},
		"undone by a failover":      {"1", []nodeStory{{deletes, isReplaced, thenOne}}, OutNotReached, "failover"},
		"gone on the old primary":   {"1", []nodeStory{{gone, isReplaced, thenOne}}, OutNotReached, "failover"},
		"rejected, and a failover":  {"1", []nodeStory{{rejects, isReplaced, thenOne}}, OutRefused, ""},
		"taken after a failover":    {"1", []nodeStory{{deletes, isReplaced, thenFree, thenFree, isReplaced, thenOne}}, OutReleased, "reacquired unsettled"},
		"a new run ID":              {randomToken, []nodeStory{{deletes, newRunID, thenTheToken}}, OutNotReached, "failover"},
		"a new run ID, not unique":  {"1", []nodeStory{{deletes, newRunID, thenOne}}, OutNotReached, "failover"},
		"a new run ID, free":        {randomToken, []nodeStory{{deletes, newRunID, thenFree}}, OutReleased, "freed unsettled"},
		"back after a new run ID":   {randomToken, []nodeStory{{deletes, newRunID, thenFree, newRunID, thenTheToken}}, OutCameBack, ""},
		"an earlier new run ID":     {randomToken, []nodeStory{{deletes, newRunIDAfter(-time.Second), thenTheToken}}, OutCameBack, ""},
		"a handover, a node down":   {"1", []nodeStory{stays, stays, {isDown}}, OutChanged, "superseded"},
		"on one node, a node down":  {"1", []nodeStory{stays, {gone, thenFree}, {isDown}}, OutChanged, "superseded"},
		"on all nodes but one":      {"1", []nodeStory{freed, stays, stays, stays, {isDown}}, OutChanged, "superseded unsettled"},
		"a new copy on a minority":  {"1", []nodeStory{freed, freed, stays}, OutReleased, "freed unsettled"},
		"taken on a minority":       {"1", []nodeStory{freed, freed, {deletes, thenOther}}, OutReleased, "freed unsettled"},
		"taken where it was gone":   {"1", []nodeStory{freed, {gone, thenOther}, {gone, thenOther}}, OutReleased, "unsettled"},
		"taken, and a quorum down":  {"1", []nodeStory{{deletes, thenOther}, {isDown}, {isDown}}, OutNotReached, "unsettled"},
		"back on a quorum":          {randomToken, []nodeStory{freed, {deletes, thenTheToken}, {deletes, thenTheToken}}, OutCameBack, ""},
	} {
		e := executed(planOnNodes(t, c.token, len(c.stories)), c.stories...)
		e.Finish(nil, plannedAt)
		if e.Outcome != c.outcome || e.traits() != c.traits {
			t.Errorf("%s: %s (%s), want %s (%s)", name, e.Outcome, e.traits(), c.outcome, c.traits)
		}
	}
}

func TestOtherHoldersOfASharedLockAreNoNewHold(t *testing.T) {
	l := heldBy("1", copyWith("1", inAMinute))
	l.Shared = true
	inStore := planOnNodes(t, "1", 1)
	inStore.from = nil
	for _, p := range []Plan{mustPlan(t, l), inStore} {
		e := executed(p, nodeStory{deletes, thenOther})
		e.Finish(nil, plannedAt)
		if e.Reacquired {
			t.Error("it is reported as acquired again")
		}
	}
}

func TestAnotherLockInTheSameHashIsNoNewHold(t *testing.T) {
	const token = "app.lock.a"
	c := copyWith(token, inAMinute)
	fields := []dialect.Item{{Name: token, Value: "1"}, {Name: "app.lock.b", Value: "1"}}
	c.read = evidence.Decode(dialect.Entry{Key: "huey.results.app", Type: "hash", Items: fields}, dialect.Libraries{})
	l := heldBy(token, c)
	l.ID.Key = "huey.results.app"
	e := executed(mustPlan(t, l), nodeStory{deletes, thenOther})
	e.Finish(nil, plannedAt)
	if e.Outcome != OutReleased || e.Reacquired {
		t.Errorf("%s (%s), want released and not acquired again", e.Outcome, e.traits())
	}
}

func TestAReplicaIsNotAFreeNode(t *testing.T) {
	replica := copyWith("1", inAMinute).answering(AnswerReplica)
	e := executed(mustPlan(t, heldBy("1", copyWith("1", inAMinute), replica, replica)), nodeStory{deletes, thenFree}, nodeStory{thenFree}, nodeStory{thenFree})
	e.Finish(nil, plannedAt)
	if e.Freed || !strings.Contains(e.Reserved, "are replicas") || e.Nodes[1].Detail != "replicated from its primary" {
		t.Errorf("freed %v, %q, %+v", e.Freed, e.Reserved, e.Nodes[1])
	}
}

func TestWhenTheCopyOnANodeExpiresAfterARelease(t *testing.T) {
	later, down := evidence.Expiry{At: plannedAt.Add(time.Hour)}, Copy{Answer: AnswerDenied}
	p := mustPlan(t, heldBy(randomToken, copyWith(randomToken, later), copyWith(randomToken, inAMinute), down, down, down))
	e := executed(p, nodeStory{rejects, thenFree}, nodeStory{isDown}, nodeStory{isDown},
		nodeStory{deletes, thenFree}, nodeStory{deletes, thenTheToken, thenFree})
	e.Finish(nil, plannedAt)
	for n, want := range []evidence.Expiry{{}, inAMinute, later, {}, {}} {
		got := e.Nodes[n].Expiry
		if got != want {
			t.Errorf("node %d: %v, want %v", n+1, got, want)
		}
	}
}

func TestTheEventOfARelease(t *testing.T) {
	freed := nodeStory{deletes, thenFree}
	for _, c := range []struct {
		does    string
		stories []nodeStory
		says    string
	}{
		{"", []nodeStory{freed}, "key deleted"},
		{"", []nodeStory{{isDown}}, "no release was confirmed"},
		{"", []nodeStory{freed, freed, {isDown}}, "deleted on 2 of 3 nodes"},
		{"", []nodeStory{freed, {isDown}, {isDown}}, "deleted on 1 of 3 nodes"},
		{"ends the session", []nodeStory{freed}, "ends the session"},
		{"ends the session", []nodeStory{{isDown}, {isDown}}, "no release was confirmed"},
	} {
		p := planOnNodes(t, "1", len(c.stories))
		p.Does = c.does
		got := executed(p, c.stories...).Finish(nil, plannedAt).Text
		if !strings.Contains(got, c.says) {
			t.Errorf("got %q, want %q", got, c.says)
		}
	}
}
