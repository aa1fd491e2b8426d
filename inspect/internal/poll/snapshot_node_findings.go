package poll

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/lockcache"
	"dlock/inspect/judge"
)

// nodeLocks picks the locks that decide the findings about nodes, so that a Watch need not
// read all locks for each snapshot.
type nodeLocks struct{ table lockcache.Table[lockSpan] }

// lockSpan is what the findings about nodes need to know of a lock that has all its votes.
type lockSpan struct {
	ttl   time.Duration   // LongestWork, or alwaysPicked
	since evidence.Moment // 0 if the lock is gone or its age is unknown
}

const alwaysPicked = -1

func spanOf(l *judge.Lock) lockSpan {
	switch {
	case l.Has(judge.Degraded):
		return lockSpan{ttl: alwaysPicked}
	case l.State == judge.Expired:
		return lockSpan{ttl: l.FullTTL}
	case slices.ContainsFunc(l.Copies, func(c judge.Copy) bool { return c.Answer == judge.AnswerFree }):
		return lockSpan{ttl: alwaysPicked}
	}
	return lockSpan{l.LongestWork(), evidence.MomentOf(l.HeldSince)}
}

// pick returns a subset of locks for which [judge.DeploymentFacts.Findings] is the same: those
// that lack a vote, the one with the longest TTL, and for each server the one with the longest
// TTL among those taken before the server started.
func (n *nodeLocks) pick(locks []*judge.Lock, servers []judge.ServerFacts) (picked []*judge.Lock) {
	n.table.Update(locks, nil, spanOf)
	var longest time.Duration
	for i, span := range n.table.Values {
		if span.ttl == alwaysPicked || span.ttl > longest {
			picked = append(picked, locks[i])
			longest = max(longest, span.ttl)
		}
	}
	for _, s := range servers {
		if !s.Facts.Uptime.Known {
			continue
		}
		started := evidence.MomentOf(s.Facts.Started())
		best := -1
		longest = 0
		for i, span := range n.table.Values {
			predatesStart := span.since != 0 && span.since < started
			if !predatesStart || span.ttl <= longest {
				continue
			}
			if slices.ContainsFunc(locks[i].Copies, func(c judge.Copy) bool { return c.Node == s.Name }) {
				best = i
				longest = span.ttl
			}
		}
		// best is never a lock that is always picked, so no lock that lacks a vote is counted twice.
		if best >= 0 {
			picked = append(picked, locks[best])
		}
	}
	return picked
}
