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
	// A proxy may accept a connection and stay silent, so a pending setup cannot hold the next back until it expires.
	// It does so for urgentHold while a lease is valid. Otherwise each pending one does so for calmHold.
	urgentHold = time.Second
	calmHold   = 3 * time.Second
	// The pause after a timeout doubles between these two, and is up to half shorter by chance.
	firstTimeoutPause   = 250 * time.Millisecond
	longestTimeoutPause = 4 * time.Second
	// queueTime is how long a refusal or a late reply shows that the server may have a queue of handshakes.
	queueTime = 10 * time.Second
	// A refusal counts as a sign of a queue only if the server has once replied within nearbyReply. A probe costs two
	// round trips more than a new handshake, which a distant holder cannot spare after an empty restart.
	nearbyReply = 75 * time.Millisecond
)

// dialerState is what a [tlsDialer] assumes of its server.
type dialerState int

const (
	// serverHealthy: setups run side by side, and end with the handshake.
	serverHealthy dialerState = iota
	// serverInDoubt lasts from a failure until a PING has its reply in time. Setups run one at a time.
	serverInDoubt
	// serverStarting is serverInDoubt for a holder whose dial was just refused. Silence may be the queue of a new server.
	serverStarting
	// serverBusy follows a late reply. Silence may be a queue, and a Locker also keeps open connections whose reply is late.
	serverBusy
)

func (s dialerState) mayHaveQueue() bool { return s == serverStarting || s == serverBusy }

// history has the events from which the state follows.
type history struct {
	hasFailed   bool  // since the last PING that had its reply in time
	isNearby    bool  // see nearbyReply
	lastAwaited Stage // by the newest setup, for the error of a dial that gives up
	refusedAt   time.Time
	busyUntil   time.Time
	heldFrom    time.Time     // the last accept, or late reply
	lostBefore  time.Time     // what has been silent since before this time is lost
	pause       time.Duration // the limit of the last pause
	pausedUntil time.Time
	probedAt    time.Time
	queueEnd    time.Time // see awaitEndOfQueue
	yieldUntil  time.Time // see [Yielding]
}

type yieldingKey struct{}

// Yielding marks the context of a connection that no lease depends on. On a busy server its TLS handshake waits for up
// to 10 s, at random: Redis serves no command while connections queue, so that the renewals would time out.
func Yielding(ctx context.Context) context.Context {
	return context.WithValue(ctx, yieldingKey{}, true)
}

// currentState takes a dialer that may be nil.
func (d *tlsDialer) currentState() dialerState {
	if d == nil {
		return serverHealthy
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state()
}

// turn returns how long a dial must wait before it begins a setup, unless something changes.
func (d *tlsDialer) turn(ctx context.Context, hasBegunOne bool) (time.Duration, *change) {
	d.mu.Lock()
	defer d.mu.Unlock()
	wait := d.wait(ctx)
	if hasBegunOne {
		wait = max(wait, d.heldBySetups())
	}
	if wait > 0 && len(d.pending) > 0 {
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

// admit reports whether a setup may begin on an accepted connection.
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

// admitPing reports whether a setup goes on after its handshake.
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

// finish ends a setup. A spare is stored under the mutex, so that no dial finds it in neither place.
func (d *tlsDialer) finish(s *setup, err error, isSpare bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	defer d.wakeDials()
	if isSpare {
		d.keepSpare(s)
	}

	i := slices.Index(d.pending, s)
	switch {
	case i < 0: // a later setup has shown that the server is well
		return
	case Classify(err) == TimedOut:
		d.lengthenPause()
	case err != nil:
		d.fail(err)
		d.changed.failure = err
	case s.awaits == Hello:
		// A server would have replied to older connections first, so those have met a silent proxy.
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

// recordReply takes the time that one step of a setup has taken.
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
	if errors.Is(err, context.Canceled) { // by this side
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

// recordFailure takes the error of a read.
func (d *tlsDialer) recordFailure(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fail(err)
}

// recordWaste follows a timeout that has cost a connection before it was of use.
func (d *tlsDialer) recordWaste() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lastAwaited = Hello
	d.lengthenPause()
	go d.prepareSpare(time.Until(d.pausedUntil))
}

// recordService follows a new connection that has been of use.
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
		// A pause must not add to the hold, or the holder could miss an empty restart.
		wait = min(wait, time.Until(d.heldFrom.Add(urgentHold)))
	}
	if d.awaitsAnother() {
		wait = max(wait, d.heldBySetups())
	}
	if ctx.Value(yieldingKey{}) != nil {
		wait = max(wait, time.Until(d.yieldUntil))
	}
	return wait
}

// awaitsAnother reports whether a pending setup holds others back: it is overdue, or follows a failure.
func (d *tlsDialer) awaitsAnother() bool {
	if len(d.pending) == 0 {
		return false
	}
	return d.state() != serverHealthy || time.Since(d.pending[0].accepted) >= urgentHold
}

func (d *tlsDialer) heldBySetups() time.Duration {
	return d.held(d.heldFrom, max(1, len(d.pending)))
}

// held is the time for which connections that have been silent since a time still hold a new one back.
func (d *tlsDialer) held(since time.Time, count int) time.Duration {
	if since.Before(d.lostBefore) {
		return 0
	}
	if d.node.hasLeases() && !d.state().mayHaveQueue() {
		return time.Until(since.Add(urgentHold))
	}
	held := time.Until(since.Add(calmHold * time.Duration(count)))
	if d.followsRefusal() {
		held = max(held, time.Until(d.refusedAt.Add(queueTime)))
	}
	return held
}

// fail takes any failure. One that is no timeout may be a restart, after which a holder must not wait for the
// sake of the earlier server.
func (d *tlsDialer) fail(err error) {
	d.hasFailed = true
	switch {
	case Classify(err) != TimedOut:
		d.refusedAt = time.Time{}
		d.busyUntil = time.Time{}
		d.queueEnd = time.Time{}
		d.yieldUntil = time.Time{}
	case d.state() == serverBusy:
		d.lengthenPause()
	}
}

func (d *tlsDialer) yieldIfBusy() {
	if d.state() == serverBusy {
		d.yieldUntil = time.Now().Add(rand.N(queueTime))
	}
}

// lengthenPause counts the timeouts that fall into one pause as one.
func (d *tlsDialer) lengthenPause() {
	now := time.Now()
	d.hasFailed = true
	if now.Before(d.pausedUntil) {
		return
	}
	longest := longestTimeoutPause
	switch {
	case d.node.hasLeases():
		longest = urgentHold // no connection is open meanwhile, whose end would show a restart
	case d.state() == serverBusy:
		longest = queueTime // so that even a server with far too many clients recovers
	}
	d.pause = min(max(2*d.pause, firstTimeoutPause), longest)
	d.pausedUntil = now.Add(d.pause - rand.N(d.pause/2))
}

func (d *tlsDialer) wakeDials() {
	close(d.changed.happened)
	d.changed = &change{happened: make(chan struct{})}
}
