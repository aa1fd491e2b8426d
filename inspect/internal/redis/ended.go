package redis

import (
	"context"
	"slices"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/evidence"
)

// skipStillAbsent answers for the ended locks whose keys are still missing, and returns the other questions.
// A server counts PTTL, EXISTS and TYPE of a missing key in keyspace_misses, which would lower the hit ratio
// that it reports for a cache. It does not count MEMORY USAGE.
func (p *probe) skipStillAbsent(ctx context.Context, c *cost, questions []*question) ([]*question, error) {
	if !p.allowed("MEMORY") || !slices.ContainsFunc(questions, func(q *question) bool { return q.Ended }) {
		return questions, nil
	}
	b := p.batch()
	sizes := make(map[*question]*redis.Cmd)
	for _, q := range questions {
		if q.Ended {
			sizes[q] = b.ask(ctx, "memory", "usage", q.Key)
		}
	}
	sent, received, err := p.send(ctx, c, b)
	if err != nil {
		return nil, err
	}
	at := &evidence.Trip{Sent: sent, Received: received}
	return slices.DeleteFunc(questions, func(q *question) bool {
		size := sizes[q]
		if size == nil {
			return false
		}
		if !nilReply(size.Err()) {
			p.note("MEMORY", size.Err())
			return false
		}
		q.Sample = evidence.Sample{Asked: at}.Succeeds(q.Before)
		return true
	}), nil
}
