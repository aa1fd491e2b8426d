package releasecmd

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/lockdesc"
)

// usedAsLock replaces the warning that a key may not be a lock, once dlock why has seen clients wait for it.
const usedAsLock = "Only its use by clients shows that this key is a lock. The release deletes the key."

// promptEvidence is what dlock get shows of a lock, and a release may not rely on. Only the prompt reads it.
// It is zero for a list.
type promptEvidence struct {
	state *agecache.Cache // has the verdicts of dlock why, or is nil
}

// describe leaves the attempt unchanged.
func (e promptEvidence) describe(f *cmdutil.Factory, a *attempt, now time.Time) cmdutil.Recalled {
	l := a.Before.WithoutEarlierHolders(now)
	if e.state == nil || a.Plan.Raw() != nil {
		return cmdutil.Recalled{Lock: &l}
	}
	return f.Recall(e.state.Verdicts(), &l, now)
}

// wasAwaited reports whether dlock why has seen clients try to acquire a lock during this hold.
func wasAwaited(shown cmdutil.Recalled) bool {
	waiters := lockdesc.WaitersOf(shown.Lock)
	return shown.IsRestored && (waiters.Refused > 0 || waiters.Count > 0)
}

// provenAge is the age that a release may rely on.
func provenAge(read *inspect.Lock, now time.Time) lockdesc.Age {
	return lockdesc.AgeOf(new(read.WithoutEstimates(now)), now)
}
