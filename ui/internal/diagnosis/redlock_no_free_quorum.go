package diagnosis

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// If one of three nodes is down and a second stores a token, only one node is free, and no other client can get a
// quorum. The token may be a dead holder's, or belong to a client whose attempt is still waiting for the unreachable
// node. The only difference that dlock can see is that a dead holder's token stays.

// noFreeQuorum is the verdict on a lock for which too few nodes are free to make a quorum, because some nodes are
// unreachable and others store a token.
func (c explainedLock) noFreeQuorum() text.Safe {
	down := c.nodesWith(inspect.AnswerUnreachable)
	unreachable := words.Listed(down) + words.Verb(len(down), " is", " are") + " unreachable"
	taken := "it is taken on " + words.Listed(c.nodesWith(inspect.AnswerHeld, inspect.AnswerOther))
	switch {
	case c.tokensComeAndGo():
		return c.key + " is in use, but had no quorum at the last read: " + taken + ", and " + unreachable +
			". Its client may still be acquiring it."
	case c.now.Sub(c.takenSince(c.Run.Began)) < inspect.LongWait:
		return c.key + " has no free quorum now: " + taken + ", and " + unreachable +
			". Other clients cannot acquire it until it is released or expires."
	}
	return c.key + " cannot be acquired by any client while " + unreachable + ": " + taken + ", so no quorum is free."
}

// takenSince returns the time since which the lock's present tokens are known to be stored. began is the start of the
// run. The live view has no run and passes zero; the result is then zero if the tokens were there from its first poll.
func (c Case) takenSince(began time.Time) time.Time {
	since := began
	held := c.Lock.HeldSince
	if !held.IsZero() && held.Before(since) {
		since = held
	}
	for _, one := range c.Lock.Copies {
		if one.HasToken && one.AbsentAt.Time().After(since) {
			since = one.AbsentAt.Time()
		}
	}
	return since
}

// tokensComeAndGo reports whether a token has recently been released, or replaced on a node.
func (c explainedLock) tokensComeAndGo() bool {
	isRecent := func(at time.Time) bool { return c.now.Sub(at) < inspect.LongWait }
	wasReplaced := func(one inspect.Copy) bool { return one.Change == inspect.HandedOver && isRecent(one.ChangedAt) }
	traced := c.lastTracedEnd()
	return traced.Ending == trace.Released && isRecent(traced.End) || slices.ContainsFunc(c.Lock.Copies, wasReplaced)
}

// restoreNodes is the step for a lock for which too few nodes are both reachable and free to make a quorum. If the
// lock's tokens keep changing, their clients are releasing them, so the step does not advise waiting for an expiry.
func (c explainedLock) restoreNodes() Step {
	step := Step{Kind: StepFix, Advice: c.causeAdvice(), Lead: "To check the servers:", Commands: c.command("doctor", nil)}
	if c.tokensComeAndGo() {
		step.Advice = "Restore the unreachable nodes: a client that waits for them keeps other clients out meanwhile."
		step.Short = "Restore the unreachable nodes"
	}
	return step
}
