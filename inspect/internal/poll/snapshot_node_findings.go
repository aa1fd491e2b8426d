package poll

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/lockcache"
	"dlock/inspect/judge"
)

// nodeLocks picks the few locks that can affect the findings about nodes, such as a warning that a node has restarted.
// A Watch then need not pass every lock to package judge to get those findings for each snapshot.
type nodeLocks struct{ table lockcache.Table[lockSpan] }

// lockSpan is a lock's TTL and the time when it was acquired. The findings about nodes use only these two values of a
// lock, unless the lock is missing on some node.
type lockSpan struct {
	// ttl is how long a client may rely on the lock ([judge.Lock.LongestWork]). It is alwaysPicked if the lock is
	// missing on some node.
	ttl   time.Duration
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

// pick returns a small subset of locks for which [judge.DeploymentFacts.Findings] gives the same result as for all. It
// has the locks that are missing on some node, the lock with the longest TTL, and for each server the lock with the
// longest TTL among those acquired before that server started.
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
		// locks[best] may be in picked already. The duplicate is harmless: the findings count only locks that are
		// missing on some node. Such a lock has the negative ttl alwaysPicked, so the loop above skips it.
		if best >= 0 {
			picked = append(picked, locks[best])
		}
	}
	return picked
}
