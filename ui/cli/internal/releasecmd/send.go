package releasecmd

import (
	"cmp"
	"context"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/text"
	"dlock/ui/words"
)

// maxConcurrent is how many releases are under way at the same time. Each looks back
// for a while, so that a thousand one after the other would take very long.
const maxConcurrent = 16

// executeAll executes the attempts, a few at a time, and prints what became of each
// in their order, if it is to be text. A reader that went away does not stop a
// release that is under way. at is when the locks were read.
func executeAll(ctx context.Context, f *cmdutil.Factory, in *cmdutil.AuditedInspector, at time.Time, attempts []attempt, o options, bulk bool) (code int, failed error) {
	done := make([]sync.WaitGroup, len(attempts))
	for i := range done {
		done[i].Add(1)
	}
	go func() {
		free := make(chan struct{}, maxConcurrent)
		for i := range attempts {
			free <- struct{}{}
			go func() {
				executeOne(ctx, in, at, &attempts[i], o.dryRun)
				<-free
				done[i].Done()
			}()
		}
	}()
	first := 0 // of the attempts that are not printed yet
	for i := range attempts {
		done[i].Wait()
		a := &attempts[i]
		// The tokens of one key get one verdict, after the last of them.
		if last := i == len(attempts)-1 || attempts[i+1].Before.ID != a.Before.ID; last && f.Format == "text" {
			pg := f.NewPage(f.Stdout)
			writeResults(pg, attempts[first:i+1], bulk, o.showScript)
			first = i + 1
			if i > 0 && i == len(attempts)-1 {
				pg.Line("total: %s", inAll(attempts))
			}
			failed = cmp.Or(failed, pg.Print(f.Stdout))
		}
		code = exit.Worse(code, a.ExitCode)
		if a.AuditErr != nil {
			f.Warnf("%s: %s", text.Argument(a.Before.ID.Key), a.AuditErr)
			code = exit.Worse(code, exit.Failure)
		}
	}
	return code, failed
}

// executeOne releases one token, records that, and notes in the attempt what became of it.
func executeOne(ctx context.Context, r *cmdutil.AuditedInspector, at time.Time, a *attempt, dryRun bool) {
	switch {
	case ctx.Err() != nil:
		a.Outcome, a.Detail, a.ExitCode = inspect.OutNotSent, "interrupted before anything was sent", exit.Interrupted
	case !planned(*a):
		a.AuditErr = r.Log.RecordNotSent(a, at)
	default:
		a.Result, a.Executed = r.Execute(ctx, a.Plan, dryRun), true
		a.ExitCode, a.AuditErr = resultCode(&a.Release), r.Log.RecordResult(a.Result)
		if a.Blocked() && ctx.Err() == nil {
			if s, err := r.Get(ctx, a.Plan.ID.Key); err == nil && len(s.Locks) == 1 {
				a.After = *s.Locks[0]
			}
		}
	}
}

// resultCode is the exit code of one release.
func resultCode(r *words.Release) int {
	if r.DryRun {
		return exit.OK
	}
	silent := r.Count(inspect.OutNotReached)
	switch r.Outcome {
	case inspect.OutReleased:
		if silent+r.Count(inspect.OutRefused)+r.Count(inspect.OutCameBack) > 0 {
			return exit.Incomplete
		}
		return exit.OK
	case inspect.OutAlreadyGone, inspect.OutChanged, inspect.OutCameBack:
		if r.Outcome == inspect.OutAlreadyGone && silent > 0 {
			return exit.Incomplete // a copy may be left there
		}
		return exit.NotThere
	case inspect.OutRefused:
		return exit.Refused
	case inspect.OutNotReached:
		if silent == len(r.Nodes) {
			return exit.NoNode
		}
		return exit.Incomplete
	case inspect.OutNotSent:
		return exit.Interrupted
	default:
		return exit.Failure
	}
}
