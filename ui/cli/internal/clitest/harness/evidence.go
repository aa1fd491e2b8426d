package harness

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/who"
)

// Awaited reports whether a report has some evidence.
//
// On a busy machine, the time limit of why or who --for can pass before the test's clients have done anything.
// A test therefore names the evidence that its assertions rest on, and the command goes on until it has that.
type Awaited func(who.Report) bool

// RunAwaiting runs a command once, and keeps its observation going until one report has all the evidence.
func RunAwaiting(t *testing.T, env, args []string, evidence ...Awaited) Result {
	t.Helper()
	var out, errs strings.Builder
	p := NewProgram(env, strings.NewReader(""), &out, &errs)
	deadline := time.Now().Add(labtest.Patience)
	p.AwaitReport = func(r who.Report) bool {
		missing := slices.IndexFunc(evidence, func(isIn Awaited) bool { return !isIn(r) })
		if missing >= 0 && time.Now().After(deadline) {
			t.Errorf("%v never saw evidence %d of %d: %+v", args, missing+1, len(evidence), r)
			return true
		}
		return missing < 0
	}
	if len(evidence) == 0 {
		p.AwaitReport = nil
	}
	code := p.Main(t.Context(), args)
	return Result{Code: code, Out: out.String(), Err: errs.String()}
}

func ScanFinished(r who.Report) bool { return r.Polling != nil && r.Polling.Last.Scan.Passes > 0 }

// TracedIfPossible awaits a second of each server's commands, or a refusal that will not end.
func TracedIfPossible(r who.Report) bool {
	refusal, refused := errors.AsType[*who.Refusal](r.Err)
	if refused {
		return !refusal.Cause.YieldsToForce()
	}
	lacksTrace := func(s who.Server) bool { return s.TracedFor < time.Second || s.Err != nil }
	return len(r.Servers) > 0 && !slices.ContainsFunc(r.Servers, lacksTrace)
}

func KeyPolled(key string) Awaited {
	return func(r who.Report) bool {
		hasKey := func(l *inspect.Lock) bool { return l.ID.Key == key }
		return r.Polling != nil && slices.ContainsFunc(r.Polling.Last.Locks, hasKey)
	}
}
