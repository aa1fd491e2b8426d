package judge

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
)

// This file decides whether the copies that a recovery has written to quarantined nodes count as votes.

// recovery says whose token a recovery has copied.
type recovery int

const (
	notRecovered recovery = iota // or its quorum does not depend on the copies
	recoveredFromHolder
	recoveredFromWaiter
	recoveredJustNow // too recently to tell a waiter from a holder
)

const (
	// quarantineAfterRecovery is how long the lock core keeps a node in quarantine after its recovery.
	quarantineAfterRecovery = 10 * time.Second
	// A waiter retries several times a second, so within retriesShowAfter its entries expire retryLead
	// later than their copies.
	retriesShowAfter = 2 * time.Second
	retryLead        = 500 * time.Millisecond
	// grantSpread is how far apart the votes for one long lease may be.
	grantSpread = 2 * time.Second
)

// recoveredToken classifies the lock's only token from one reading. A quarantined node accepts a holder's renewal
// but rejects a waiter's retry, which resets the TTL on the other nodes. So only a waiter's copies fall behind.
func (c *Case) recoveredToken() recovery {
	if len(c.verdict.Tallies) != 1 || !slices.ContainsFunc(c.ballots, c.isInQuarantine) {
		return notRecovered
	}
	token := c.verdict.Tallies[0].Token
	originals, copies := c.originalsAndCopies(token)
	if len(copies) == 0 || len(originals) >= c.Quorum {
		return notRecovered
	}

	isRecent := func(b *Ballot) bool {
		return b.Node.QuarantineEnds.Sub(c.now) > quarantineAfterRecovery-retriesShowAfter
	}
	switch {
	case c.wasSeenToHold(token):
		return recoveredFromHolder
	case lastExpiry(originals).Sub(lastExpiry(copies)) > retryLead:
		return recoveredFromWaiter
	case slices.ContainsFunc(copies, isRecent):
		return recoveredJustNow
	}
	return recoveredFromHolder
}

// originalsAndCopies divides the nodes that store a token. A recovery does not write the time of the grant, so
// a copy has none, or that of an earlier hold. Both are nil if no voting node has that time, as with other libraries.
func (c *Case) originalsAndCopies(token string) (originals, copies Ballots) {
	grantedAt := func(b *Ballot) time.Time {
		at, _ := b.toLocalTime(b.Sample.Beside.GrantedAt())
		return at
	}
	voter := slices.IndexFunc(c.ballots, func(b *Ballot) bool {
		return b.stores(token) && !c.isInQuarantine(b) && !grantedAt(b).IsZero()
	})
	if voter < 0 {
		return nil, nil
	}

	earliest := grantedAt(c.ballots[voter]).Add(-grantSpread)
	for _, b := range c.ballots {
		switch {
		case !b.stores(token):
		case c.isInQuarantine(b) && b.Sample.Beside != nil && grantedAt(b).Before(earliest):
			copies = append(copies, b)
		default:
			originals = append(originals, b)
		}
	}
	return originals, copies
}

func lastExpiry(ballots Ballots) time.Time {
	byExpiry := func(a, b *Ballot) int { return a.Sample.Expiry().At.Compare(b.Sample.Expiry().At) }
	return slices.MaxFunc(ballots, byExpiry).Sample.Expiry().At
}

// discountRecoveredCopies takes the votes of quarantined nodes from a waiter. The recovery of long leases cannot tell
// its token from a holder's and copies it to those nodes, but they have granted nothing.
func (c *Case) discountRecoveredCopies() {
	v := &c.verdict
	if v.State != Held || len(v.Tallies) != 1 {
		return
	}
	tally := &v.Tallies[0]
	recovered := c.recoveredToken()
	mayBeWaiter := recovered == recoveredFromWaiter || recovered == recoveredJustNow
	if !mayBeWaiter && !c.wasWrittenWithoutQuorum(tally.Token) {
		return
	}
	granted := slices.DeleteFunc(slices.Clone(tally.Nodes), func(n int) bool { return c.isInQuarantine(c.ballots[n]) })
	if len(granted) >= c.Quorum {
		return
	}

	tally.Nodes = granted
	tally.Loss = evidence.Expiry{}
	v.Holders = 0
	v.Agree = len(granted)
	v.Expiry = tally.Expiry
	v.State = Partial
	if v.Agree+v.Silent >= c.Quorum {
		v.State = Unknown
	}
}
