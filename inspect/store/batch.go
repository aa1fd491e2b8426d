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
	// Overlap lets a batch run while earlier ones still do. It then has only the calls that were
	// ready at the same time.
	Overlap bool

	mu   sync.Mutex
	open *batch[In, Out] // still takes calls; nil if there is none
	last chan struct{}   // closed when the newest batch has run
}

type batch[In, Out any] struct {
	in             []In
	out            Out
	previous, done chan struct{}
}

// Do adds in to the next batch, and returns the result of that batch and the index of in within
// it. The first caller of a batch runs it, with its own run.
func (g *Batcher[In, Out]) Do(in In, run func([]In) Out) (out Out, index int) {
	b, index := g.join(in)
	if index == 0 {
		g.run(b, run)
	}
	<-b.done
	return b.out, index
}

// Start is Do for a caller of several Batchers: it returns at once, and wait returns the result.
// It takes one goroutine for each batch, not for each call.
func (g *Batcher[In, Out]) Start(in In, run func([]In) Out) (wait func() (out Out, index int)) {
	b, index := g.join(in)
	if index == 0 {
		go g.run(b, run)
	}
	return func() (Out, int) {
		<-b.done
		return b.out, index
	}
}

func (g *Batcher[In, Out]) join(in In) (b *batch[In, Out], index int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.open == nil {
		g.open = &batch[In, Out]{previous: g.last, done: make(chan struct{})}
		g.last = g.open.done
	}
	g.open.in = append(g.open.in, in)
	return g.open, len(g.open.in) - 1
}

func (g *Batcher[In, Out]) run(b *batch[In, Out], run func([]In) Out) {
	defer close(b.done)
	if b.previous != nil && !g.Overlap {
		<-b.previous
	}
	runtime.Gosched() // on a busy machine, callers that are ready to run join first
	g.mu.Lock()
	g.open = nil
	g.mu.Unlock()
	b.out = run(b.in)
}
