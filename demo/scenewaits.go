package demo

import (
	"context"
	"errors"
	"sync"
)

// errSceneChanged is why a worker has stopped waiting, and chooses another job.
var errSceneChanged = errors.New("the scene has changed")

// sceneWaits ends all waits for a lock when the scene changes. A stuck lock or a lost quorum collects the
// workers in a few queues, which would take a minute to drain while the other locks are idle.
// It is safe for concurrent use.
type sceneWaits struct {
	mu      sync.Mutex
	cancels map[*worker]context.CancelCauseFunc
	// current has the workers that have chosen their job in the present scene.
	current map[*worker]bool
}

// join must precede a worker's report that it waits. Otherwise a change of scene could miss that wait.
func (s *sceneWaits) join(w *worker) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == nil {
		s.current = make(map[*worker]bool)
	}
	s.current[w] = true
}

// begin returns the context for one wait of a worker, which calls done after it.
func (s *sceneWaits) begin(ctx context.Context, w *worker) (waiting context.Context, done func()) {
	waiting, cancel := context.WithCancelCause(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cancels == nil {
		s.cancels = make(map[*worker]context.CancelCauseFunc)
	}
	s.cancels[w] = cancel
	if !s.current[w] {
		cancel(errSceneChanged)
	}
	return waiting, func() { cancel(nil) }
}

func (s *sceneWaits) endAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.current)
	for _, cancel := range s.cancels {
		cancel(errSceneChanged)
	}
}
