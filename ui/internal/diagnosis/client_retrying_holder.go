package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A client that keeps trying to acquire a lock with the token that is already stored is waiting for its own lock. This
// file has the answer about such a retrying holder.

// retryingHolder returns the waiter that is also the holder. It ignores a holder that renews, since a leader may try to
// acquire the lock before each renewal.
func (c explainedLock) retryingHolder() (holder who.Waiter, found bool) {
	waiters := c.Run.Samples[c.Lock.ID.Key].Waiters
	i := slices.IndexFunc(waiters, func(w who.Waiter) bool { return w.IsHolder })
	if i < 0 || c.Lock.State != inspect.Held || c.Holder.Renews() {
		return holder, false
	}
	return waiters[i], true
}

// holderRetries reports whether the holder of a stuck or suspect lock keeps trying to acquire that same lock. If so,
// the verdict says this instead of calling the lock stuck or suspect.
func (c explainedLock) holderRetries() bool {
	_, found := c.retryingHolder()
	isSuspect := c.Class() == Suspect && !c.mayOverlap()
	return found && c.Lock.IsCertain() && (c.isStuck() || isSuspect)
}

func (c explainedLock) holderRetriesSentence() text.Safe {
	verdict := c.key + " is held" + onlyIf(c.isStuck(), " for too long") +
		", and its holder itself keeps trying to acquire it with the stored token."
	others := c.waiters() - 1
	return verdict + onlyIf(others > 0, " It blocks "+words.Plural(others, "other client", "other clients")+".")
}

// withoutRetryingHolder returns the waiting hosts without the host of a holder that keeps trying to acquire its own
// lock. That host is kept if other clients on it wait too.
func (c explainedLock) withoutRetryingHolder(hosts []string) (others []string, removed bool) {
	holder, found := c.retryingHolder()
	isNeighbour := func(w who.Waiter) bool { return w.Host() == holder.Host() && (!w.IsHolder || w.Count > 1) }
	if !found || slices.ContainsFunc(c.Run.Samples[c.Lock.ID.Key].Waiters, isNeighbour) {
		return hosts, false
	}
	return slices.DeleteFunc(hosts, func(host string) bool { return host == holder.Host() }), true
}

// afterOwnRetries is the step for a retrying holder. It offers no release, since that client is running and may be at
// work in another thread.
func (c explainedLock) afterOwnRetries() Step {
	const causes = "It may not know that it has the lock, as after a restart, a lost reply or too few votes. " +
		"Or it acquires the lock twice, or its threads share one token."
	check := "Search the log of " + c.holderName() + " for failed attempts, and stop it if it does no work"
	return Step{
		Kind:       StepCheck,
		Advice:     words.Join(" ", c.proxyCaveat(), check+".", causes),
		Lead:       "Then check again:",
		Commands:   c.Why(c.Lock.ID.Key),
		Short:      check,
		Background: words.Join(" ", c.proxyCaveat(), causes),
	}
}
