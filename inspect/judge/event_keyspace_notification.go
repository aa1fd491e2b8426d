package judge

import (
	"cmp"
	"slices"

	"dlock/inspect/evidence"
)

// Reads cannot distinguish a release from an eviction or an imminent expiry. Keyspace notifications can.

// Notifications are kept for between notifiedKeys and 2×notifiedKeys keys, and the latest endingsKept for each.
const (
	notifiedKeys = 10_000
	endingsKept  = 4
)

type nodeKey struct{ node, key string }

// notified has the recent keyspace notifications, in two generations to bound memory.
type notified struct{ newer, older map[nodeKey][]evidence.KeyEnd }

func (n *notified) of(k nodeKey) []evidence.KeyEnd {
	if endings, ok := n.newer[k]; ok {
		return endings
	}
	return n.older[k]
}

// Notified records a node's notifications of deleted, expired and evicted keys, oldest first.
func (t *History) Notified(node string, endings []evidence.KeyEnd) {
	n := &t.notified
	for _, e := range endings {
		if n.newer == nil || len(n.newer) >= notifiedKeys {
			n.older = n.newer
			n.newer = make(map[nodeKey][]evidence.KeyEnd)
		}
		k := nodeKey{node, e.Key}
		kept := n.of(k)
		n.newer[k] = append(kept[max(0, len(kept)-endingsKept+1):], e)
	}
}

// notifiedEnd is why a holder's key ended according to notifications, or 0 if there are too few or they disagree.
func (c *Case) notifiedEnd(h holder) (cause evidence.EndCause) {
	if c.notified.newer == nil || c.track.lastRead.Shared() {
		return 0
	}
	votes := 0
	for n, b := range c.ballots {
		nt := c.track.nodes[n]
		last := nt.ballot(b.Node)
		if !b.voteKnown() || !nt.answered() || !last.has(h) {
			continue
		}
		one := endAfter(last.Sample, c.notified.of(nodeKey{b.Node.Name, c.id.Key}))
		if one == 0 {
			continue
		}
		cause = cmp.Or(cause, one)
		if one != cause {
			return 0
		}
		votes++
	}
	if votes <= len(c.ballots)-c.Quorum {
		return 0
	}
	return cause
}

// endAfter returns the cause of the first notification after a read. It is 0 if that one arrived during the
// read, if an earlier one may have been dropped, or if the cause does not fit the TTL that was read: a server
// may send only some kinds of notifications, and the first one is then about a later hold.
func endAfter(read evidence.Sample, endings []evidence.KeyEnd) evidence.EndCause {
	i := slices.IndexFunc(endings, func(e evidence.KeyEnd) bool { return e.At.After(read.Sent()) })
	mayLackEarlier := i == 0 && len(endings) == endingsKept
	if i < 0 || mayLackEarlier || !endings[i].At.After(read.Received()) {
		return 0
	}
	e := endings[i]
	expiry := read.Expiry()
	due := !expiry.Never && !e.At.Before(expiry.At)
	early := expiry.Never || e.At.Add(evidence.RenewalStep).Before(expiry.At)
	expired := e.Cause == evidence.KeyExpired
	if expired && early {
		return 0
	}
	if !expired && due {
		return 0
	}
	return e.Cause
}
