package node

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	// urgentHold and calmHold say how long the dialer waits for the server to reply to a setup before it begins another
	// setup. A holder waits for urgentHold, unless the server may have a queue of handshakes. Otherwise the wait is
	// at least calmHold times the number of pending setups. Waiting until the setup times out would take too long, since
	// a proxy may accept a connection and never reply.
	urgentHold = time.Second
	calmHold   = 3 * time.Second
	// After a timeout, the dialer pauses before the next setup. The pause doubles with each timeout, from the first of
	// these values up to the second. A random part of up to half is taken off, to spread the clients.
	firstTimeoutPause   = 250 * time.Millisecond
	longestTimeoutPause = 4 * time.Second
	// For queueTime after a refused dial or a late reply, the dialer assumes that the server may have a queue of
	// handshakes. A refusal counts because all clients connect at once when the server has started.
	queueTime = 10 * time.Second
	// nearbyReply is the longest reply time of a server that counts as nearby. After a refused dial, a holder assumes a
	// queue of handshakes, and so probes before it repeats a setup, only if the server has ever replied that fast. A
	// probe delays the new handshake by two round trips. On a slower link, a server that has restarted without its data
	// could give the holder's locks to other clients in that time.
	nearbyReply = 75 * time.Millisecond
)

// dialerState is what a [tlsDialer] assumes of its server.
type dialerState int

const (
	// serverHealthy is the normal state. Several setups may run at once, and they send no PING after the handshake.
	serverHealthy dialerState = iota
	// serverInDoubt lasts from a failure until the PING of a setup is answered within a second. Setups run one at a
	// time.
	serverInDoubt
	// serverStarting is like serverInDoubt, for a holder whose dial was refused within the last queueTime. A setup
	// without a reply may be waiting behind all the other clients of a server that has just started.
	serverStarting
	// serverBusy lasts for queueTime after a step of a setup has taken more than a second. A setup without a reply may
	// be waiting in the server's queue. A Locker's connections also stay open past the timeout of a reply.
	serverBusy
)

func (s dialerState) mayHaveQueue() bool { return s == serverStarting || s == serverBusy }

// history records the recent events from which [tlsDialer.state] derives the [dialerState].
type history struct {
	hasFailed   bool  // something has failed or been late since the last PING that was answered in time
	isNearby    bool  // the server has replied to a handshake or PING within nearbyReply at least once
	lastAwaited Stage // the latest step of connecting; a dial that times out reports it in its error
	refusedAt   time.Time
	busyUntil   time.Time
	heldFrom    time.Time     // when the last setup began or got a late reply; urgentHold and calmHold start here
	lostBefore  time.Time     // a connection that has awaited a reply since before this time counts as lost
	pause       time.Duration // the last pause after a timeout, before its random part was taken off
	pausedUntil time.Time
	probedAt    time.Time
	queueEnd    time.Time // when the server's queue is expected to be empty; see awaitEndOfQueue
	// A dial that is marked with [Yielding] begins no setup from yieldFrom on, for yieldShare of its longest delay.
	yieldFrom  time.Time
	yieldShare float64
}

// Yield says how far a dial gives way to the renewals on a busy TLS server.
type Yield struct {
	// Longest limits the random time by which the dial puts off its handshake.
	Longest time.Duration
	// Offer is how long the pool may take the dial's connection before the dial does.
	Offer time.Duration
	// HasWaiter reports whether a waiter needs the connection to get its turn. It may be nil.
	HasWaiter func() bool
}

type yieldingKey struct{}

// Yielding marks the context of a dial that no lease depends on, such as that of a waiter's subscription. On a busy
// server, such a dial puts off its TLS handshake for a random time. Redis serves no command while new
// connections are queued, so more handshakes at that moment would make the holders' renewals time out.
func Yielding(ctx context.Context, y Yield) context.Context {
	return context.WithValue(ctx, yieldingKey{}, y)
}

// isForWaiter reports whether a waiter needs the dial with the context ctx.
func isForWaiter(ctx context.Context) bool {
	yield, _ := ctx.Value(yieldingKey{}).(Yield)
	return yield.HasWaiter != nil && yield.HasWaiter()
}

// currentState locks d.mu and returns the state. A nil dialer, as for a node without TLS, reports serverHealthy.
func (d *tlsDialer) currentState() dialerState {
	if d == nil {
		return serverHealthy
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state()
}

// turn returns how long a dial must wait before it begins a setup, and the [change] that may end the wait early.
// hasBegunOne says that this dial already has a pending setup. turn also starts a probe if one is due.
func (d *tlsDialer) turn(ctx context.Context, hasBegunOne bool) (time.Duration, *change) {
	d.mu.Lock()
	defer d.mu.Unlock()
	wait := d.wait(ctx)
	if hasBegunOne {
		wait = max(wait, d.heldBySetups())
	}
	if wait > 0 && len(d.pending) > 0 && d.node.hasLeases() {
		d.probeIfOverdue(d.heldFrom)
	}
	return wait, d.changed
}

// keepsWaiting reports whether an open connection should still wait for the reply to a request that was sent
// at asked, although its timeout has passed. d may be nil.
func (d *tlsDialer) keepsWaiting(asked time.Time) bool {
	if d == nil {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.state() != serverBusy || d.held(asked, 1) <= 0 {
		return false
	}
	d.probeIfOverdue(asked)
	return true
}

// admit adds s to the pending setups and returns true. It returns false instead if, during the TCP connect of s, a
// spare has become available or a reason to wait has come up, such as another dial's setup.
func (d *tlsDialer) admit(ctx context.Context, s *setup, c connector) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.spares) > 0 || d.wait(ctx) > 0 {
		return false
	}
	d.pending = append(d.pending, s)
	d.heldFrom = s.accepted
	d.latest = c
	d.lastAwaited = TLS
	d.yieldIfBusy()
	return true
}

// admitPing reports whether s must send a PING after its handshake. That is so in every state but serverHealthy.
func (d *tlsDialer) admitPing(s *setup) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.state() == serverHealthy {
		return false
	}
	s.awaits = Hello
	d.lastAwaited = Hello
	return true
}

// finish removes s from the pending setups and records its outcome. If isSpare is set, it stores s as a spare while it
// holds the same mutex. Otherwise a dial could find s neither pending nor spare, and begin a needless handshake.
func (d *tlsDialer) finish(s *setup, err error, isSpare bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	defer d.wakeDials()
	if isSpare {
		d.keepSpare(s)
	}

	i := slices.Index(d.pending, s)
	switch {
	case i < 0: // s is no longer pending, as when a later setup has succeeded and removed it
		return
	case Classify(err) == TimedOut:
		d.lengthenPause()
	case err != nil:
		d.fail(err)
		d.changed.failure = err
	case s.awaits == Hello:
		// The PING was answered. Stop waiting for the older setups too: the server would have answered them first, so
		// they must be stuck at a proxy that does not reply.
		d.pending = slices.Delete(d.pending, 0, i+1)
		d.hasFailed = d.state() == serverBusy
		return
	}
	d.pending = slices.Delete(d.pending, i, i+1)
}

// giveUp returns the error of a dial whose context has ended while it waited.
func (d *tlsDialer) giveUp(cause error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !errors.Is(cause, context.Canceled) {
		d.hasFailed = true
	}
	return &StageError{cmp.Or(d.lastAwaited, Dial), cause}
}

// recordReply marks the server as busy if a step of a setup (the handshake or the PING) took more than a second.
func (d *tlsDialer) recordReply(took time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.isNearby = d.isNearby || took <= nearbyReply
	if took <= urgentHold {
		return
	}
	d.hasFailed = true
	d.heldFrom = time.Now()
	d.busyUntil = time.Now().Add(queueTime)
	d.yieldIfBusy()
}

func (d *tlsDialer) recordFailedDial(err error) {
	if errors.Is(err, context.Canceled) { // the caller has canceled the dial, which says nothing about the server
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fail(err)
	d.lastAwaited = Dial
	if !hasErrno(err, systemErrnos.refused) {
		return
	}
	if d.isNearby {
		d.refusedAt = time.Now()
	}
	d.lostBefore = time.Now()
	d.changed.failure = &StageError{Dial, err}
	d.wakeDials()
}

// recordFailure records that a connection has failed with err, at some time after earliest. If a dial has been refused
// since then, the failure may be a late sign of that outage, and says nothing about the server that has started since.
func (d *tlsDialer) recordFailure(earliest time.Time, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	mayPrecedeRefusal := d.followsRefusal() && earliest.Before(d.refusedAt)
	if !mayPrecedeRefusal {
		d.fail(err)
	}
}

// recordWaste is called when a new connection was closed after a timeout, probably still in its login, so that its TLS
// handshake was wasted. It lengthens the pause between setups, and schedules a setup for a spare after that pause.
func (d *tlsDialer) recordWaste() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lastAwaited = Hello
	d.lengthenPause()
	if d.state() != serverBusy { // a busy server gets no handshake that nobody waits for
		go d.prepareSpare(time.Until(d.pausedUntil))
	}
}

// recordService is called when a new connection has got past its login and served a request. It resets the pause
// between setups, unless the server is busy.
func (d *tlsDialer) recordService() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.state() != serverBusy {
		d.pause = 0
		d.pausedUntil = time.Time{}
	}
}

// The methods below require d.mu.

func (d *tlsDialer) state() dialerState {
	switch {
	case !d.hasFailed:
		return serverHealthy
	case d.life.Err() != nil: // as after a failover, when nobody should wait for the former primary
		return serverHealthy
	case time.Now().Before(d.busyUntil):
		return serverBusy
	case d.followsRefusal():
		return serverStarting
	}
	return serverInDoubt
}

func (d *tlsDialer) followsRefusal() bool {
	return d.node.hasLeases() && time.Since(d.refusedAt) < queueTime
}

// wait is the time until the next setup may begin.
func (d *tlsDialer) wait(ctx context.Context) time.Duration {
	wait := time.Until(d.pausedUntil)
	if d.node.hasLeases() && d.state() != serverBusy {
		// A holder pauses only until urgentHold after the last setup began. If it waited longer, a server that has
		// restarted without its data could give the holder's locks to other clients.
		wait = min(wait, time.Until(d.heldFrom.Add(urgentHold)))
	}
	if d.awaitsAnother() {
		wait = max(wait, d.heldBySetups())
	}
	yield, isYielding := ctx.Value(yieldingKey{}).(Yield)
	if isYielding {
		delay := time.Duration(d.yieldShare * float64(yield.Longest))
		wait = max(wait, time.Until(d.yieldFrom.Add(delay)))
	}
	return wait
}

// awaitsAnother reports whether a new setup must wait for the pending ones. It must after a failure, and when the
// oldest pending setup has been running for a second or more.
func (d *tlsDialer) awaitsAnother() bool {
	if len(d.pending) == 0 {
		return false
	}
	return d.state() != serverHealthy || time.Since(d.pending[0].accepted) >= urgentHold
}

func (d *tlsDialer) heldBySetups() time.Duration {
	return d.held(d.heldFrom, max(1, len(d.pending)))
}

// held returns how much longer the dialer waits for a reply before it tries a new connection. count connections have
// been waiting for replies, starting at the time since. A result of 0 or less means that the wait is over.
func (d *tlsDialer) held(since time.Time, count int) time.Duration {
	if since.Before(d.lostBefore) {
		return 0
	}
	if d.node.hasLeases() && !d.state().mayHaveQueue() {
		return time.Until(since.Add(urgentHold))
	}
	hold := calmHold * time.Duration(count)
	return time.Until(since.Add(max(hold, d.leaseHold())))
}

// leaseHold is how long a holder may wait for a server with a queue. Its probes show a lost connection sooner, unless
// the server is very slow or a proxy holds them back. So the wait leaves the lease time for a new connection.
func (d *tlsDialer) leaseHold() time.Duration {
	switch {
	case d.followsRefusal(): // all clients are in the queue
		return d.node.leaseTTL() / 2
	case d.node.hasLeases():
		return d.node.leaseTTL() / 3
	}
	return 0
}

// fail records a failure. An error other than a timeout may mean that the server has restarted. fail then stops
// assuming that the server has a queue of handshakes: the refusals and late replies that suggested a queue came before
// the restart, and waiting for that queue would only delay a holder.
func (d *tlsDialer) fail(err error) {
	d.hasFailed = true
	switch {
	case Classify(err) != TimedOut:
		d.refusedAt = time.Time{}
		d.busyUntil = time.Time{}
		d.queueEnd = time.Time{}
		d.yieldFrom = time.Time{}
	case d.state() == serverBusy:
		d.lengthenPause()
	}
}

func (d *tlsDialer) yieldIfBusy() {
	if d.state() == serverBusy {
		d.yieldFrom = time.Now()
		d.yieldShare = rand.Float64()
	}
}

// lengthenPause doubles the pause between setups after a timeout, and starts that pause. Further timeouts during the
// pause do not lengthen it again.
func (d *tlsDialer) lengthenPause() {
	now := time.Now()
	d.hasFailed = true
	if now.Before(d.pausedUntil) {
		return
	}
	longest := longestTimeoutPause
	switch {
	case d.node.hasLeases():
		// A holder pauses only briefly: it has no open connection during the pause, so it would not notice a restart.
		longest = urgentHold
	case d.state() == serverBusy:
		longest = queueTime // a longer pause means fewer handshakes, so an overloaded server can catch up
	}
	d.pause = min(max(2*d.pause, firstTimeoutPause), longest)
	d.pausedUntil = now.Add(d.pause - rand.N(d.pause/2))
}

func (d *tlsDialer) wakeDials() {
	close(d.changed.happened)
	d.changed = &change{happened: make(chan struct{})}
}
