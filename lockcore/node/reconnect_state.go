package node

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"net"
	"sync"
	"time"
)

const (
	// A proxy may accept a connection and stay silent, so a pending one cannot hold the next back until it expires.
	// It does so for urgentHold while a lease is valid. Otherwise each pending one does so for calmHold.
	urgentHold = time.Second
	calmHold   = 3 * time.Second
	// The pause after a timeout doubles between these two, and is up to half shorter by chance.
	firstTimeoutPause   = 250 * time.Millisecond
	longestTimeoutPause = 4 * time.Second
	// busyTime is how long a server counts as busy after it has taken more than urgentHold for one reply.
	busyTime = 10 * time.Second
)

// pace decides when a [gate] may begin a handshake. It holds nobody back while the server is healthy. From a failure
// until a login has a reply in time, it allows one at a time.
type pace struct {
	node *Node

	mu          sync.Mutex
	changed     *change
	pending     map[*setup]bool // the connections that await TLS or the first reply to their login
	stage       Stage           // what the last of them awaits
	heldFrom    time.Time       // the last accept, or late reply
	hasFailed   bool            // since the last login that had its reply in time
	pause       time.Duration   // the limit of the last pause
	pausedUntil time.Time
	busyUntil   time.Time
	probedAt    time.Time
	yieldUntil  time.Time // see [Yielding]
}

// change wakes the dials that wait for their turn.
type change struct {
	happened chan struct{}
	failure  error // of a handshake, which all of them would meet one after the other
}

func newPace(n *Node) *pace {
	return &pace{node: n, changed: &change{happened: make(chan struct{})}, pending: make(map[*setup]bool), stage: TLS}
}

type yieldingKey struct{}

// Yielding marks the context of a connection that no lease depends on. On a busy server its TLS handshake waits for up
// to 10 s, at random: Redis serves no command while connections queue, so that the renewals would time out.
func Yielding(ctx context.Context) context.Context {
	return context.WithValue(ctx, yieldingKey{}, true)
}

// turn returns how long a dial must wait before it begins a handshake, unless something changes.
func (p *pace) turn(ctx context.Context, hasBegunOne bool) (time.Duration, *change) {
	p.mu.Lock()
	defer p.mu.Unlock()
	wait := p.wait(ctx)
	if hasBegunOne {
		wait = max(wait, p.held())
	}
	return wait, p.changed
}

// admit reports whether a handshake may begin on an accepted connection.
func (p *pace) admit(ctx context.Context, s *setup) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.wait(ctx) > 0 {
		return false
	}
	p.pending[s] = true
	p.stage = TLS
	p.heldFrom = s.accepted
	p.yieldIfBusy()
	return true
}

// admitProbe reports whether a probe is to begin, see reconnect_probe.go. It stands in for a holder's handshake each second.
func (p *pace) admitProbe() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.isHolderOverdue() || time.Since(p.probedAt) < urgentHold {
		return false
	}
	p.probedAt = time.Now()
	return true
}

// noteIdle follows probes that had their replies at once. It allows only one handshake, since they can mislead.
func (p *pace) noteIdle() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.isHolderOverdue() {
		p.heldFrom = time.Time{}
		p.pausedUntil = time.Time{}
		p.wakeDials()
	}
}

// noteReply follows a handshake, or the reply to a login that was given up.
func (p *pace) noteReply(s *setup) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stage = Hello
	if time.Since(s.asked) > urgentHold { // a whole login takes that long at a distance, however idle the server is
		p.heldFrom = time.Now()
		p.busyUntil = time.Now().Add(busyTime)
		p.yieldIfBusy()
	}
}

// shelve ends the wait for a connection, which put makes a spare. No dial finds it in neither place.
func (p *pace) shelve(s *setup, put func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	put()
	delete(p.pending, s)
	p.wakeDials()
}

// resume has others wait for the login on a connection whose handshake is over.
func (p *pace) resume(s *setup) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pending[s] = true
	p.stage = Hello
}

// finish ends the wait for a connection. err is nil if its user has closed it, or does not log in.
func (p *pace) finish(s *setup, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case !p.pending[s]: // a later login has shown that the server is well
		return
	case Classify(err) == TimedOut:
		p.lengthenPause()
	case err != nil:
		p.trouble(err)
		p.changed.failure = err
	}
	delete(p.pending, s)
	p.wakeDials()
}

// noteLogin follows a reply to a login that has come in time. A server would have replied to older connections
// first, so those have met a silent proxy, and hold nobody back from now on.
func (p *pace) noteLogin(s *setup) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.pending, func(other *setup, _ bool) bool { return !other.accepted.After(s.accepted) })
	if !p.isBusy() {
		p.hasFailed = false
	}
	p.wakeDials()
}

// noteServed follows the first reply to a request on a new connection.
func (p *pace) noteServed() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.isBusy() {
		p.pause = 0
		p.pausedUntil = time.Time{}
		p.wakeDials()
	}
}

// noteWasted follows a timeout that has cost a connection before its first request had a reply.
func (p *pace) noteWasted() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lengthenPause()
}

// noteTrouble takes the error of a dial or a read.
func (p *pace) noteTrouble(err error) {
	if errors.Is(err, context.Canceled) || errors.Is(err, net.ErrClosed) { // by this side
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.trouble(err)
}

// giveUp returns the error of a dial whose context has ended while it waited.
func (p *pace) giveUp(cause error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !errors.Is(cause, context.Canceled) {
		p.hasFailed = true
	}
	return &StageError{p.stage, cause}
}

// The methods below require p.mu.

// wait is the time until the next handshake may begin.
func (p *pace) wait(ctx context.Context) time.Duration {
	wait := time.Until(p.pausedUntil)
	if p.isUrgent() {
		// A pause must not add to the hold, or the holder could miss an empty restart.
		wait = min(wait, time.Until(p.heldFrom.Add(urgentHold)))
	}
	if p.awaitsAnother() {
		wait = max(wait, p.held())
	}
	if ctx.Value(yieldingKey{}) != nil {
		wait = max(wait, time.Until(p.yieldUntil))
	}
	return wait
}

// awaitsAnother reports whether a pending connection holds others back: it is overdue, or follows a failure.
func (p *pace) awaitsAnother() bool {
	for s := range p.pending {
		if p.hasFailed || time.Since(s.accepted) >= urgentHold {
			return true
		}
	}
	return false
}

// held is the time for which the pending connections still hold the next one back.
func (p *pace) held() time.Duration {
	hold := calmHold * time.Duration(max(1, len(p.pending)))
	if p.isUrgent() {
		hold = urgentHold
	}
	return time.Until(p.heldFrom.Add(hold))
}

// trouble takes any failure. One that is no timeout may be a restart, after which a holder must not wait for the
// sake of the earlier server.
func (p *pace) trouble(err error) {
	p.hasFailed = true
	switch {
	case Classify(err) != TimedOut:
		p.busyUntil = time.Time{}
		p.yieldUntil = time.Time{}
	case p.isBusy():
		p.lengthenPause()
	}
}

// isUrgent reports whether a lease may depend on getting past a silent proxy. A late reply shows a busy server
// instead, which one more handshake per second from each holder would keep busy until their leases end.
func (p *pace) isUrgent() bool { return p.node.hasLeases() && !p.isBusy() }

// isHolderOverdue reports whether a holder would begin another handshake by now, if the server did not count as busy.
func (p *pace) isHolderOverdue() bool {
	return p.node.hasLeases() && p.isBusy() && len(p.pending) > 0 && time.Since(p.heldFrom) >= urgentHold
}

func (p *pace) isBusy() bool { return time.Now().Before(p.busyUntil) }

func (p *pace) yieldIfBusy() {
	if p.isBusy() {
		p.yieldUntil = time.Now().Add(rand.N(busyTime))
	}
}

// lengthenPause counts the timeouts that fall into one pause as one.
func (p *pace) lengthenPause() {
	now := time.Now()
	p.hasFailed = true
	if now.Before(p.pausedUntil) {
		return
	}
	longest := longestTimeoutPause
	switch {
	case p.node.hasLeases():
		longest = urgentHold // no connection is open meanwhile, whose end would show a restart
	case p.isBusy():
		longest = busyTime // so that even a server with far too many clients recovers
	}
	p.pause = min(max(2*p.pause, firstTimeoutPause), longest)
	p.pausedUntil = now.Add(p.pause - rand.N(p.pause/2))
}

func (p *pace) wakeDials() {
	close(p.changed.happened)
	p.changed = &change{happened: make(chan struct{})}
}
