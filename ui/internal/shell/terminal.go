package shell

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// Terminal lends dlock's terminal to commands that prompt, one at a time. Commands run in the background, where
// the system stops a process that uses the terminal: that is how a prompt is detected.
type Terminal struct {
	turn chan struct{}
	lent atomic.Int64

	mu        sync.Mutex
	offers    int
	withdrawn bool
	recalled  <-chan struct{}
}

// NewTerminal returns a terminal that is not on offer.
func NewTerminal() *Terminal { return &Terminal{turn: make(chan struct{}, 1)} }

// Offer lets commands ask while try runs, and returns when the terminal is ours again. try is
// repeated if it ran out of time during a prompt. A nil Terminal only calls try.
func (t *Terminal) Offer(ctx context.Context, try func() (timedOut bool)) {
	if t == nil {
		try()
		return
	}
	t.mu.Lock()
	t.offers++
	t.recalled = ctx.Done()
	t.mu.Unlock()

	for again := true; again; {
		before := t.loans()
		timedOut := try()
		t.turn <- struct{}{}
		again = timedOut && t.loans() != before && ctx.Err() == nil
		if !again {
			t.mu.Lock()
			t.offers--
			t.mu.Unlock()
		}
		<-t.turn
	}
}

// AwaitLull returns when done is closed, or no command has had the terminal for a lull. An answer
// restarts the lull, since one prompt often leads to the next.
func (t *Terminal) AwaitLull(done <-chan struct{}, quiet time.Duration) {
	for {
		before := t.loans()
		select {
		case <-done:
			return
		case <-time.After(quiet):
		}
		if t != nil {
			t.turn <- struct{}{}
			<-t.turn
		}
		if t.loans() == before {
			return
		}
	}
}

// Withdraw ends all offers permanently, and returns when the terminal is ours again. Commands that
// do not ask go on.
func (t *Terminal) Withdraw() {
	if t == nil {
		return
	}
	t.turn <- struct{}{}
	t.mu.Lock()
	t.withdrawn = true
	t.mu.Unlock()
	<-t.turn
}

// loans counts how often the terminal was given back.
func (t *Terminal) loans() int64 {
	if t == nil {
		return 0
	}
	return t.lent.Load()
}

// loan is one command's claim to the terminal.
type loan struct {
	from     *Terminal
	hasTurn  bool
	recalled <-chan struct{}
	takeBack func() // nil unless the command has the terminal
}

// await waits for the command's turn, and reports whether the terminal is on offer.
func (l *loan) await(ctx context.Context) bool {
	if l.from == nil || l.hasTurn {
		return l.hasTurn
	}
	select {
	case l.from.turn <- struct{}{}:
	case <-ctx.Done():
		return false
	}
	l.from.mu.Lock()
	defer l.from.mu.Unlock()
	l.hasTurn = true
	l.recalled = l.from.recalled
	return l.from.offers > 0 && !l.from.withdrawn
}

// give lets the command go on with the terminal, and reports whether that was possible.
func (l *loan) give(g *group) bool {
	if l.takeBack == nil {
		l.takeBack = g.foreground()
		if l.takeBack == nil {
			return false
		}
	}
	g.resume()
	return true
}

func (l *loan) end() {
	if l.takeBack != nil {
		l.takeBack()
		l.from.lent.Add(1)
	}
	if l.hasTurn {
		<-l.from.turn
	}
	*l = loan{from: l.from}
}
