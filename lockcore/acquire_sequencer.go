package lockcore

import "sync"

// sequencer orders the requests of one acquisition to one node: the next step starts
// when the last one was answered, or never will be. Without it a release could overtake
// its own acquire on another connection and leave a key without a holder.
//
// So Release may return before its request to a slow node is sent. Sending that at once would need
// a tombstone on each node beyond the quorum, and a wait for the write even to a node that hangs.
type sequencer struct {
	mu    sync.Mutex
	busy  bool
	steps []func(done func())
}

// then runs step behind all earlier ones, at once if there are none. The step
// calls done, once, when the next may start; neither may block.
func (s *sequencer) then(step func(done func())) {
	s.mu.Lock()
	if s.busy {
		s.steps = append(s.steps, step)
		s.mu.Unlock()
		return
	}
	s.busy = true
	s.mu.Unlock()
	step(s.next)
}

// enter takes the turn if nothing is before it, and reports whether it did. The
// caller then does its step and calls next. Unlike then it costs no closures.
func (s *sequencer) enter() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	free := !s.busy
	s.busy = true
	return free
}

// next ends a step. It is the done of then.
func (s *sequencer) next() {
	s.mu.Lock()
	if len(s.steps) == 0 {
		s.busy = false
		s.mu.Unlock()
		return
	}
	step := s.steps[0]
	s.steps = s.steps[1:]
	s.mu.Unlock()
	step(s.next)
}
