package judge

import "slices"

// findingLikelyWaiters is the only record of the hint, so recordings and saved documents
// keep it like any other finding.
const findingLikelyWaiters = "likely-waiters"

// LikelyAwaited reports whether clients probably wait for a lock that records no waiter:
// its idle time shows constant polling. A client that only reads the key looks the same,
// and false does not mean that no client waits. Only a Watch can tell.
func (l *Lock) LikelyAwaited() bool { return l.hasFinding(findingLikelyWaiters) }

func (l *Lock) hasFinding(id string) bool {
	for i := range l.Findings {
		if l.Findings[i].ID == id {
			return true
		}
	}
	return false
}

// polled holds without a quorum too: any token that stays on a node can keep clients waiting.
func (c *Case) polled() bool {
	return c.lock.Waiters.Value == 0 && c.lock.Sure() && slices.ContainsFunc(c.ballots, func(b *Ballot) bool {
		return b.Answers && b.Sample.Polled() && (!c.held() || b.has(c.track.subject))
	})
}

const polledText = "Clients are likely waiting: the key is accessed frequently (about 1/s or more), excluding renewals. Plain reads of the key cannot be distinguished from acquire attempts."
