package store

import (
	"runtime"
	"sync"
)

// Batcher merges concurrent calls into one, such as reads into one pipeline or log lines into
// one write. It runs one batch at a time. Calls that arrive meanwhile form the next batch, so a
// lone call is not delayed, and no call gets a result that is older than the call. The zero
// value is ready for use.
type Batcher[In, Out any] struct {
	mu   sync.Mutex
	open *batch[In, Out] // still takes calls; nil if there is none
	last chan struct{}   // closed when the newest batch has run
}

type batch[In, Out any] struct {
	in   []In
	out  Out
	done chan struct{}
}

// Do adds in to the next batch, and returns the result of that batch and the index of in within
// it. The first caller of a batch runs it, with its own run.
func (g *Batcher[In, Out]) Do(in In, run func([]In) Out) (out Out, index int) {
	g.mu.Lock()
	previous := g.last
	if g.open == nil {
		g.open = &batch[In, Out]{done: make(chan struct{})}
		g.last = g.open.done
	}
	b := g.open
	index, b.in = len(b.in), append(b.in, in)
	g.mu.Unlock()
	if index > 0 {
		<-b.done
		return b.out, index
	}
	defer close(b.done)
	if previous != nil {
		<-previous
	}
	runtime.Gosched() // on a busy machine, callers that are ready to run join first
	g.mu.Lock()
	g.open = nil
	g.mu.Unlock()
	b.out = run(b.in)
	return b.out, index
}
