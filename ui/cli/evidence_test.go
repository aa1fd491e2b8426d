package cli

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/who"
)

// On a busy machine, the time limit of why or who --for can pass before the test's clients have done anything.
// A test therefore names the evidence that its assertions rest on, and the command goes on until it has that.

type awaited func(who.Report) bool

// runAwaiting runs a command once, and keeps its observation going until one report has all the evidence.
func runAwaiting(t *testing.T, env, args []string, evidence ...awaited) ending {
	t.Helper()
	var out, errs strings.Builder
	p := newProgram(env, strings.NewReader(""), &out, &errs)
	deadline := time.Now().Add(labtest.Patience)
	p.AwaitReport = func(r who.Report) bool {
		missing := slices.IndexFunc(evidence, func(isIn awaited) bool { return !isIn(r) })
		if missing >= 0 && time.Now().After(deadline) {
			t.Errorf("%v never saw evidence %d of %d: %+v", args, missing+1, len(evidence), r)
			return true
		}
		return missing < 0
	}
	if len(evidence) == 0 {
		p.AwaitReport = nil
	}
	code := p.main(t.Context(), args)
	return ending{code: code, out: out.String(), err: errs.String()}
}

func scanFinished(r who.Report) bool { return r.Polling != nil && r.Polling.Last.Scan.Passes > 0 }

// tracedIfPossible awaits a second of each server's commands, or a refusal that will not end.
func tracedIfPossible(r who.Report) bool {
	refusal, refused := errors.AsType[*who.Refusal](r.Err)
	if refused {
		return !refusal.Cause.YieldsToForce()
	}
	lacksTrace := func(s who.Server) bool { return s.Heard < time.Second || s.Err != nil }
	return len(r.Servers) > 0 && !slices.ContainsFunc(r.Servers, lacksTrace)
}

func otherDatabaseCounted(r who.Report) bool {
	hasLocks := func(db inspect.Database) bool { return db.Locks > 0 }
	return r.Polling != nil && slices.ContainsFunc(r.Polling.Last.Target.Databases, hasLocks)
}

// demandPolled awaits a poll that knows of a client who wants the key.
func demandPolled(key string) awaited {
	return func(r who.Report) bool {
		isWanted := func(l *inspect.Lock) bool { return l.ID.Key == key && r.Polling.Last.Assess(l).Demand.Any() }
		return r.Polling != nil && slices.ContainsFunc(r.Polling.Last.Locks, isWanted)
	}
}

func keyPolled(key string) awaited {
	return func(r who.Report) bool {
		hasKey := func(l *inspect.Lock) bool { return l.ID.Key == key }
		return r.Polling != nil && slices.ContainsFunc(r.Polling.Last.Locks, hasKey)
	}
}

// attemptsTraced awaits failed attempts on each of some keys.
func attemptsTraced(attempts int, keys ...string) awaited {
	return func(r who.Report) bool {
		return !slices.ContainsFunc(keys, func(key string) bool {
			l, _ := r.Lock(key)
			return l.FailedAttempts < attempts
		})
	}
}

func renewalsPolled(renewals int, key string) awaited {
	return func(r who.Report) bool {
		isRenewed := func(l *inspect.Lock) bool { return l.ID.Key == key && int(l.Renewals) >= renewals }
		return r.Polling != nil && slices.ContainsFunc(r.Polling.Last.Locks, isRenewed)
	}
}

// commandRepeated awaits a client's repeated command on the key that why was given.
func commandRepeated(r who.Report) bool {
	return slices.ContainsFunc(r.Commands, func(c trace.CommandCount) bool { return c.Count >= 10 })
}

// waitersConfirmed awaits a client that is known to wait, for each of some keys.
func waitersConfirmed(keys ...string) awaited {
	isCertain := func(w who.Waiter) bool { return w.Certainty == who.Certain }
	return func(r who.Report) bool {
		return !slices.ContainsFunc(keys, func(key string) bool {
			l, _ := r.Lock(key)
			return !slices.ContainsFunc(l.Waiters, isCertain)
		})
	}
}

// deadlockTraced awaits a cycle of waits that has lasted.
func deadlockTraced(r who.Report) bool {
	return slices.ContainsFunc(r.Findings, func(f trace.Finding) bool { return f.ID == "deadlock" })
}

// polledAsLock awaits the poll after a trace has shown that a key is a lock.
func polledAsLock(key string) awaited {
	return func(r who.Report) bool {
		isLock := func(l *inspect.Lock) bool { return l.ID.Key == key && l.Sure() }
		return r.Polling != nil && slices.ContainsFunc(r.Polling.Last.Locks, isLock)
	}
}

// polledAsChained awaits the poll after a trace has shown that a key's holder waits for another lock.
func polledAsChained(key string) awaited {
	return func(r who.Report) bool {
		isChained := func(l *inspect.Lock) bool { return l.ID.Key == key && l.Status().Name == inspect.StatusChained }
		return r.Polling != nil && slices.ContainsFunc(r.Polling.Last.Locks, isChained)
	}
}
