package lockcore

import (
	"context"
	"slices"

	"github.com/redis/go-redis/v9"
)

// entryLost takes the place of a number of replicas for a node that has lost the entry, as in a failover.
const entryLost = -1

// awaitReplicas asks the nodes that granted how many replicas have the entry. WAIT covers the earlier
// writes of its own connection, so it follows a renewal in one pipeline. The result is entryLost if
// fewer than a quorum of them may still have the entry.
func (l *Locker) awaitReplicas(ctx context.Context, att *attempt, nodes []int) int {
	answers := make(chan int, len(nodes)) // how many confirmed
	for _, i := range nodes {
		v := l.voters[i]
		l.background.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, att.cfg.replicaWait+v.Timeout())
			defer cancel()
			e := att.entry
			server, err := v.ServerFor(ctx, e.keys[0])
			if err != nil {
				answers <- 0
				return
			}
			pipe := server.Client().Pipeline()
			extend := scriptBatch{calls: []*call{e.call(e.extend, att.fence, 0)}}
			extend.prepare(ctx, true)
			_ = pipe.Process(ctx, extend.cmd)
			// Less than the connection waits for a reply.
			limit := min(att.cfg.replicaWait, v.Timeout()*3/4)
			wait := pipe.Do(ctx, "WAIT", att.cfg.replicas, limit.Milliseconds())
			_, err = pipe.Exec(ctx)
			if foundNoEntry(extend.cmd) { // WAIT then confirms only that the replicas lack the entry too
				answers <- entryLost
				return
			}
			if err != nil {
				answers <- 0
				return
			}
			confirmed, _ := wait.Int()
			answers <- confirmed
		})
	}
	counts := make([]int, len(nodes))
	for i := range counts {
		counts[i] = <-answers
	}
	// The lock can rely on the smallest count within the best quorum.
	slices.Sort(counts)
	return counts[len(counts)-l.quorum]
}

// foundNoEntry reports whether a node has replied to a renewal that it lacks the entry.
func foundNoEntry(renewal redis.Cmder) bool {
	reply, ok := renewal.(*redis.StringCmd)
	if !ok {
		return false
	}
	got := standingAfter(&replyReader{rest: reply.Val()}, reply.Err())
	return got.err == nil && got.standing != isOurs
}
