package lockcore

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Waiters are served in the order of their tickets, so a client whose clock is fast would wait
// behind clients that come later. A Locker that has to wait therefore reads the nodes' clocks,
// and writes tickets by their median. Only fairness depends on this.

const (
	// clockAge is how long a reading of the nodes' clocks is used.
	clockAge = 10 * time.Second
	// ticketTolerance is how wrong a waiter's ticket must be for it to queue again.
	ticketTolerance = 100 * time.Millisecond
)

var clockScript = luaFile("clock")

type nodeClocks struct {
	lead atomic.Int64 // how far the median clock is ahead of ours, in ns

	mu    sync.Mutex
	read  time.Time
	leads map[int]time.Duration // by node
}

// ticketLead is what is added to our clock for a ticket.
func (l *Locker) ticketLead() time.Duration { return time.Duration(l.clocks.lead.Load()) }

// readClocks updates ticketLead in the background, unless that was done lately.
func (l *Locker) readClocks() {
	c := &l.clocks
	sent := l.cfg.now()
	c.mu.Lock()
	due := elapsed(c.read, sent).Abs() >= clockAge
	if due {
		c.read = sent
	}
	c.mu.Unlock()
	if !due {
		return
	}

	for i := range l.voters {
		// The key makes all clients of a cluster read the same server.
		l.voters[i].pipeliner.send(&call{
			script: clockScript,
			args:   []any{1, NodeKey(l.cfg.prefix)},
			done: func(reply string, _ bool, err error) {
				r := replyReader{rest: reply}
				if there := time.UnixMicro(r.int()); err == nil && r.err == nil {
					c.update(i, there.Sub(l.cfg.now()), there.Sub(sent))
				}
			},
		})
	}
}

// update records that node i's clock is ahead of ours by something between least and most. The
// estimate moves as little as possible, so it stays 0 where the clocks agree.
func (c *nodeClocks) update(i int, least, most time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leads[i] = min(max(c.leads[i], least), most)
	all := slices.Sorted(maps.Values(c.leads))
	c.lead.Store(int64(all[len(all)/2]))
}

// isMisplaced reports whether the attempt's ticket was written by a clock that has proved wrong.
func (a *attempt) isMisplaced() bool {
	return (a.locker.ticketLead() - a.queue.lead).Abs() > ticketTolerance
}

// ticketAt is the ticket of a request that began at a time by our clock. A token has no sign.
func ticketAt(began time.Time, lead time.Duration) int64 { return max(0, began.Add(lead).UnixMicro()) }
