package lockcore

import (
	"context"
	"slices"
	"time"
)

// WithReplicas has each node asked, after a grant, to wait until n of its
// replicas have the lock too (WAIT), for at most timeout and no longer than
// three quarters of the node's own command timeout. It makes it less
// likely, not impossible, that a failover forgets the lock. A grant does not
// fail for want of replicas; [Lock.Replicas] tells the outcome. It costs a
// round trip, and as much of the lock's validity as it takes.
func WithReplicas(n int, timeout time.Duration) Option {
	return func(c *config) { c.replicas, c.replicaWait = n, timeout }
}

// Replicas is how many replicas each node has, on which the lock stands, that
// had confirmed the grant: of the quorum of nodes with the most, the fewest.
// False means that this was not asked for, see [WithReplicas]. Nodes without
// replicas count 0.
func (k *Lock) Replicas() (confirmed int, asked bool) {
	return k.candidate.replicas, k.cfg.replicas > 0
}

// awaitReplicas asks the nodes that granted how many replicas have it. WAIT
// concerns what was written before on the same connection, so it follows an
// extend in one pipeline.
func (l *Locker) awaitReplicas(ctx context.Context, c *candidate, nodes []int) int {
	answers := make(chan int, len(nodes)) // how many confirmed
	for _, i := range nodes {
		v := l.voters[i]
		l.background.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, c.cfg.replicaWait+v.Timeout())
			defer cancel()
			e := c.entry
			server, err := v.ServerFor(ctx, e.keys[0])
			if err != nil {
				answers <- 0
				return
			}
			pipe := server.Client().Pipeline()
			extend := bundle{calls: []*call{e.call(e.extend, c.fence, 0)}}
			extend.prepare(ctx, true)
			_ = pipe.Process(ctx, extend.cmd)
			// Less than the connection waits for an answer.
			limit := min(c.cfg.replicaWait, v.Timeout()*3/4)
			wait := pipe.Do(ctx, "WAIT", c.cfg.replicas, limit.Milliseconds())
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
	// The least of the quorum with the most is what the lock can count on.
	slices.Sort(counts)
	return counts[len(counts)-l.quorum]
}
