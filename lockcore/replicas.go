package lockcore

import (
	"context"
	"slices"
)

// awaitReplicas asks the nodes that granted how many replicas have the entry. WAIT covers the earlier
// writes of its own connection, so it follows a renewal in one pipeline.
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
			if _, err := pipe.Exec(ctx); err != nil {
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
