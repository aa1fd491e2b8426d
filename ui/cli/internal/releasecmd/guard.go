package releasecmd

import (
	"context"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/release"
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

// watchSelected is for locks that were read before they could be watched. It watches them, and then reads
// them again, so that the evidence about each is either carried over to the watched hold or dropped.
func (g *keyGuard) watchSelected(ctx context.Context, o options, attempts []attempt, prompts bool, now time.Time) error {
	var selected []*attempt
	var locks []*inspect.Lock
	var keys []string
	for i := range attempts {
		// Without a prompt, the release follows at once, and compares what it can.
		a := &attempts[i]
		if planned(*a) && a.Before.OnRedis() && (prompts || a.Plan.NeedsGuard()) {
			selected, locks, keys = append(selected, a), append(locks, &a.Before), append(keys, a.Before.ID.Key)
		}
	}
	if g.end != nil || len(selected) == 0 {
		return nil
	}
	watched := release.KeysToGuard(locks, now)
	g.watch(ctx, watched)
	s, err := g.in.Get(ctx, keys...)
	if err := cmdutil.SnapshotError(ctx, s, err); err != nil {
		return err
	}
	slices.Sort(watched)
	again := cmdutil.LocksByKey(s.Locks)
	for _, a := range selected {
		key := a.Before.ID.Key
		if again[key] != nil {
			o.recheck(a, again[key], s.At)
		}
		_, isWatched := slices.BinarySearch(watched, key)
		if planned(*a) && a.Plan.NeedsGuard() && !isWatched {
			o.left.exclude(a, release.OverLimit)
		}
	}
	return nil
}

// recheck compares an attempt's lock with a later read.
func (o options) recheck(a *attempt, l *inspect.Lock, at time.Time) {
	token := l.ResolveToken(a.Token)
	hasToken := slices.ContainsFunc(l.Owners, func(one inspect.Owner) bool { return one.Token == token })
	stillHeld := l.State != inspect.Expired && (hasToken || l.MoreOwners())
	unused := o.idle.carryOver(&a.Before, l, at)
	mayBeLaterHold := a.Plan.NeedsGuard() && !unused
	if mayBeLaterHold {
		a.Before.HeldSince, a.Before.Idle = time.Time{}, inspect.Maybe[time.Duration]{}
	}
	switch {
	case mayBeLaterHold && o.needsAge():
		o.left.exclude(a, release.Changed)
	case l.State == inspect.Unknown: // the release finds out
	case !stillHeld, o.hasStateCondition() && cmdline.HoldOf(&a.Before, a.Token).Changed(l, token) != "":
		o.left.exclude(a, release.Changed)
	}
}

// excludeUnwatched leaves out the locks whose watch has failed, if a condition rests on the hold that was read:
// no confirmation can overrule that. Since nothing is sent for them, the next run still knows their age.
func (g *keyGuard) excludeUnwatched(o options, attempts []attempt) {
	if !o.needsAge() && !o.ifHolderGone {
		return
	}
	for i := range attempts {
		a := &attempts[i]
		nodes := g.guard.FailedOn(a.Plan)
		if planned(*a) && nodes != nil {
			*a = declined(a.Before, a.Token, "its key could not be watched on "+strings.Join(nodes, " ")+
				", so a new holder would go unnoticed; run the command again, if necessary with a longer --timeout")
			a.ExitCode = exit.Incomplete
		}
	}
}

// warnOfRejection is for a user who sees no prompt, and so none of a plan's warnings.
func (g *keyGuard) warnOfRejection(f *cmdutil.Factory, attempts []attempt) {
	for i := range attempts {
		nodes := g.guard.RejectedOn(attempts[i].Plan)
		if planned(attempts[i]) && nodes != nil {
			f.Warnf("WATCH or MULTI is not allowed on %s, so a new holder with the same value and no TTL would be released too", strings.Join(nodes, " "))
			return
		}
	}
}

// apply makes the plans depend on the guard, and on the holds as they were read.
func (g *keyGuard) apply(attempts []attempt, prompts bool) {
	var guarded []*attempt
	keys := make(map[string]bool)
	for i := range attempts {
		a := &attempts[i]
		if planned(*a) && (prompts || g.guard != nil && a.Plan.NeedsGuard()) {
			guarded, keys[a.Before.ID.Key] = append(guarded, a), a.Before.Watchable()
		}
	}
	guard := g.guard.ForList(keys)
	for _, a := range guarded {
		a.Plan = release.Shown(a.Plan, guard)
	}
}

func (g *keyGuard) close() {
	if g.end != nil {
		g.end()
	}
}

// withoutPrompt completes the plans if the user is not asked.
func (o options) withoutPrompt(attempts []attempt) {
	for i := range attempts {
		attempts[i].Plan = o.conditions().Unprompted(attempts[i].Plan, o.hasToken && o.yes, o.dryRun)
	}
}

// mayAskAgain reports whether another confirmation can release an attempt.
func (o options) mayAskAgain(a *attempt) bool {
	return a.AuditErr == nil && o.conditions().MayResend(&a.Result, o.prompted)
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
	case o.conditions().NeedsSameHold():
		f.Warnf("if the holder has stopped, release the key on its own, without a condition")
	default:
		f.Warnf("if the holder has stopped, use --token together with --yes to compare only the value")
	}
}
