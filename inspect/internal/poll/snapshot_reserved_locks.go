package poll

import (
	"context"
	"sync"

	"dlock/inspect/dialect"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// reserved reads the queue of waiters of each free lock in s. It marks a lock as reserved if only the first waiter in
// its queue can acquire it. It modifies s, so no other goroutine may have s yet.
func (in *inspection) reserved(ctx context.Context, s *judge.Snapshot) {
	free := make(map[string][]string) // keys by node
	for _, l := range s.Locks {
		for _, c := range l.Copies {
			if l.State == judge.Expired && l.Companion == nil && c.Answer == judge.AnswerFree {
				free[c.Node] = append(free[c.Node], l.ID.Key)
			}
		}
	}

	byNode := make([]map[string]dialect.Queue, len(in.members))
	var asked sync.WaitGroup
	for n, m := range in.members {
		if server, ok := in.layout.Named(m.status.Name).(store.Queuer); ok && len(free[m.status.Name]) > 0 {
			asked.Go(func() { byNode[n] = server.Queues(ctx, free[m.status.Name]) })
		}
	}
	asked.Wait()

	for at, l := range s.Locks {
		var queues []judge.NodeQueue
		for n, m := range in.members {
			if q, ok := byNode[n][l.ID.Key]; ok {
				queues = append(queues, judge.NodeQueue{Queue: q, Clock: m.facts.Clock})
			}
		}
		s.Locks[at] = judge.Reserved(l, queues, s.At)
	}
}
