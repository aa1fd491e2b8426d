package releasecmd

import (
	"context"
	"slices"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/wording"
)

// What a release compares besides the token.

// keyGuard has the servers watch the keys of a prompt.
type keyGuard struct {
	in    cmdutil.Inspector
	guard *inspect.Guard
	end   context.CancelFunc
}

// watch ends early with ctx. After it has returned, an interrupt leaves the connections open for the
// releases that are in flight.
func (g *keyGuard) watch(ctx context.Context, keys []string) {
	watching, end := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, end)()
	g.guard, g.end = g.in.Guard(watching, keys...), end
}

// watchNamed is called before the keys of the command line are read. Of a longer list, only that read
// shows which keys to watch.
func (g *keyGuard) watchNamed(ctx context.Context, keys []string) {
	if len(keys) > 0 && len(keys) <= inspect.MaxGuarded {
		g.watch(ctx, keys)
	}
}

// forPrompt returns the guard. It begins that of a search or a long list, whose expiries cover the time
// since the read.
func (g *keyGuard) forPrompt(ctx context.Context, attempts []attempt) *inspect.Guard {
	if g.end != nil {
		return g.guard
	}
	var locks []*inspect.Lock
	for i := range attempts {
		if planned(attempts[i]) {
			locks = append(locks, &attempts[i].Before)
		}
	}
	g.watch(ctx, wording.KeysToGuard(locks))
	return g.guard
}

func (g *keyGuard) close() {
	if g.end != nil {
		g.end()
	}
}

func (o options) needsAge() bool { return o.ifHeldFor > 0 || o.ifOverdue }

// needsSameHold reports whether a condition rests on the hold that was read, and not only on its token.
func (o options) needsSameHold() bool { return o.needsAge() || o.ifHolderGone || o.comparesHold() }

// withoutPrompt decides what the plans compare if the user is not asked. A condition on the hold must still be
// true at the deletion. Without one, activity is ignored: a session that is always busy could not be released
// otherwise, nor a lock whose TTL is reset all the time; for that the user must have named the value.
func (o options) withoutPrompt(attempts []attempt) {
	for i := range attempts {
		p := &attempts[i].Plan
		if o.needsSameHold() {
			*p = p.AsConfirmed()
			continue
		}
		if o.hasToken && o.yes {
			*p = p.ByValue()
		}
		if !o.dryRun {
			*p = p.EvenIfActive()
		}
	}
}

// changeIsFinal reports whether a change of an attempt's hold contradicts the options. A renewal contradicts
// --if-holder-gone and --hold, and the age of a non-unique value that was written again is unknown.
func (o options) changeIsFinal(a *attempt) bool {
	return o.ifHolderGone || o.identifies(*a) || o.needsAge() && a.Plan.Weak
}

// mayAskAgain reports whether a second confirmation can release an attempt.
func (o options) mayAskAgain(a *attempt) bool {
	return o.prompted && a.NeedsReconfirmation() && a.AuditErr == nil && !o.changeIsFinal(a)
}

// adviseOnRenewals says how to release a lock whose TTL is reset all the time, unless a prompt has offered that.
func adviseOnRenewals(f *cmdutil.Factory, o options, attempts []attempt) {
	stopped := func(a attempt) bool {
		return a.Superseded() && a.Change() == inspect.ChangeRenewed && !o.mayAskAgain(&a)
	}
	switch {
	case !slices.ContainsFunc(attempts, stopped):
	case o.hold != nil:
		f.Warnf("check the lock again with dlock why")
	case o.hasToken && o.yes:
		f.Warnf("if the holder has stopped, remove the --if options to compare only the value")
	case o.needsSameHold():
		f.Warnf("if the holder has stopped, release the key on its own, without a condition")
	default:
		f.Warnf("if the holder has stopped, use --token together with --yes to compare only the value")
	}
}
