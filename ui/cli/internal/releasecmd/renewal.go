package releasecmd

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/release"
	"dlock/inspect/store"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
)

// A holder command that queries the wrong place reports every holder as gone, so
// --if-holder-gone also watches for a renewal. So does --owner with keys, since a holder may be back under its name.

// firstRenewalPause is short, so that a holder that renews often ends the wait early.
const firstRenewalPause = 500 * time.Millisecond

// quietPause is the time between two reads of a value. Each may reset the idle time, so another dlock would take
// more frequent ones for the retries of a waiter.
const quietPause = 5 * time.Second

// spareRenewed watches the locks that were read at a time, and declines those that are renewed.
func (p *pass) spareRenewed(ctx context.Context, at time.Time, attempts []attempt) {
	f := p.f
	var watched []*attempt
	var wait time.Duration
	now := f.Now()
	awake := now.Sub(at) - store.Slept(at, now)
	for i := range attempts {
		a := &attempts[i]
		if planned(*a) && release.CanRenew(a.Before, a.Token) {
			watched = append(watched, a)
			wait = max(wait, release.RenewalWait(a.Before, a.Token, at)-awake)
		}
	}
	purpose := "before trusting the holder command"
	if !p.ifHolderGone {
		wait = min(wait, release.OwnerRenewalWait)
		purpose = "to see whether the holder is running"
	}
	if wait >= time.Second {
		f.Warnf("watching for a renewal for %s %s", text.Duration(wait), purpose)
	}

	pause := firstRenewalPause
	for end := time.Now().Add(wait); len(watched) > 0; pause = quietPause {
		select {
		case <-ctx.Done():
			return // nothing is sent after an interrupt
		case <-time.After(min(pause, time.Until(end))):
		}

		last := !time.Now().Before(end)
		var unchanged []*attempt
		for part := range slices.Chunk(watched, readAtOnce) {
			s, _ := p.in.Get(ctx, keysOf(part)...) // a failure shows in the state of each lock
			locks := cmdutil.LocksByKey(s.Locks)
			for _, a := range part {
				l := cmp.Or(locks[a.Before.ID.Key], &inspect.Lock{State: inspect.Unknown})
				p.declineIfRenewed(a, l, last)
				if planned(*a) && !last {
					unchanged = append(unchanged, a)
				}
			}
		}
		watched = unchanged
	}
}

// declineIfRenewed takes a later read of an attempt's lock. After the last one no doubt may remain.
func (o options) declineIfRenewed(a *attempt, l *inspect.Lock, isLast bool) {
	switch renewed, byAnyHolder := release.IsRenewed(a.Before, l, a.Token); {
	case renewed && byAnyHolder && !o.ifHolderGone:
		return // as in a search by owner, another holder's renewal shows nothing
	case renewed && !o.ifHolderGone:
		a.Detail = o.consent.leftClause(release.Renewed)
	case renewed && byAnyHolder:
		a.Detail = "the lock was just renewed, and its holders share one TTL, so this holder may be running; " +
			"if you know that it has stopped, release it without --if-holder-gone"
	case renewed:
		a.Detail = "the lock was just renewed, so its holder is ALIVE; the holder command reported it gone and may be checking the wrong place"
	case isLast && l.State == inspect.Unknown && !cmdutil.IsStored(l):
		a.Detail = "the lock could not be read again, so dlock cannot determine whether it is being renewed"
	default:
		return
	}
	a.Outcome = document.NotReleased
	a.ExitCode = exit.NotThere
}
