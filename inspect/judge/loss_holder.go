package judge

import (
	"slices"

	"dlock/inspect/evidence"
)

// After a loss, the nodes may store only the token of a rival's failed attempt. That token is then the lock's first
// owner, and only the history has the client that may still be in its critical section.

// LostHolder returns the holder of the hold that the finding lost is about, if that is not the lock's first owner.
// No reachable node stores its token, and its Loss is when that was noticed. The tokens of a split lock are left
// alone, since each may be a holder's.
func (l *Lock) LostHolder() (o Owner, found bool) {
	isWithoutHolder := l.State == Partial || l.State == Expired
	if !isWithoutHolder || !l.hasFinding(evidence.FindingLost) {
		return o, false
	}
	loss := l.lastLoss()
	if loss == nil || loss.Token == "" {
		return o, false
	}
	isShown := func(o Owner) bool { return o.Token == loss.Token && (len(o.Votes) > 0 || l.State == Expired) }
	if slices.ContainsFunc(l.Owners, isShown) {
		return o, false
	}
	return Owner{Token: loss.Token, Name: loss.Owner, Count: 1, Loss: evidence.Expiry{At: loss.At}}, true
}

// lastLoss returns the event that has ended the last hold if that was a loss, or nil.
func (l *Lock) lastLoss() *Event {
	for _, e := range slices.Backward(l.History) {
		switch {
		case e.Kind == Taken, e.Kind == HandedOver:
			return nil
		case e.Forgotten(), e.PossiblyEvicted():
			return &e
		}
	}
	return nil
}

// isRivalOfLostHolder reports whether the nodes store a token without a quorum in place of a lost holder's.
func (l *Lock) isRivalOfLostHolder(o *Owner) bool {
	if l.State != Partial || len(o.Votes) == 0 {
		return false
	}
	_, found := l.LostHolder()
	return found
}

// storesOnlyRival is [Lock.isRivalOfLostHolder] before the lock has its findings.
func (c *Case) storesOnlyRival() bool {
	h := c.lost()
	if h == nil || h.retaken || !c.mayRelyOn(h) {
		return false
	}
	o, hasOwner := c.lock.Holder()
	return hasOwner && h.token != "" && o.Token != h.token
}
