package lockcore

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// watchAfter spares a short program the connection of a serverWatch.
const watchAfter = 50 * time.Millisecond

// serverWatch keeps one connection to a single node, which a restart breaks. The Locker then reconnects, and checks in
// on that connection: the pool may not dial for another second. So an emptied server is quarantined before a new client
// takes it for a new one, and holders renew at once. The connection also serves provesLossless and single_keywatch.go.
type serverWatch struct {
	server *singleServer
	// once starts the watch, and onceUnwatched its substitute for locks without a watchdog.
	once, onceUnwatched sync.Once
	place               place
	// interrupted is set from when the connection breaks until the next review.
	interrupted atomic.Bool
	reviewed    chan struct{}
	conn        atomic.Pointer[node.DedicatedConn] // nil while there is none
	replicaInfo atomic.Pointer[string]             // of the last server that became a replica
	keys        keyWatch
	loading     *loadingPool // nil unless the last server that replied was loading; only run uses it
	// hadReplicas is set if a replica may have replaced the server that has the address now.
	hadReplicas atomic.Bool
}

// start starts the watch, once. A lock without a watchdog cannot react to it.
func (w *serverWatch) start(cfg *config) {
	if cfg.watchdog {
		w.once.Do(func() { w.server.locker.background.Go(w.run) })
	} else {
		w.onceUnwatched.Do(func() { w.server.locker.background.Go(w.readReplicas) })
	}
}

// readReplicas finds out, without a watch, whether Extend may put an entry back on a restarted server.
func (w *serverWatch) readReplicas() {
	if w.server.locker.sleep(context.Background(), watchAfter) != nil {
		return
	}
	v := w.server.voter()
	ctx, cancel := context.WithTimeout(context.Background(), v.Timeout())
	defer cancel()
	info, err := v.Client().Info(ctx).Result()
	if err == nil {
		w.recordReplicas(info)
	}
}

func (w *serverWatch) signalReviewed() {
	w.interrupted.Store(false)
	notify(w.reviewed)
}

func notify(signal chan<- struct{}) {
	select {
	case signal <- struct{}{}:
	default:
	}
}

func (w *serverWatch) lastReplicaInfo() string {
	if info := w.replicaInfo.Load(); info != nil {
		return *info
	}
	return ""
}

func (w *serverWatch) presentInfo() string {
	t := w.conn.Load()
	if t == nil {
		return ""
	}
	info, _ := t.Info() // a connection that has broken proves nothing
	return info
}

// run returns when the Locker or its node is closed.
func (w *serverWatch) run() {
	l := w.server.locker
	client, isOneServer := w.server.voter().Client().(*redis.Client)
	if !isOneServer || l.sleep(context.Background(), watchAfter) != nil {
		return
	}

	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		select {
		case <-l.closing:
			cancel()
		case <-ctx.Done():
		}
	}()

	lastContact := time.Now()
	for isFirst := true; ; isFirst = false {
		isUrgent := w.urgencyAfter(lastContact)
		wasPrimary, err := w.connect(ctx, client, isFirst, isUrgent)
		if isClientClosed(err) {
			return
		}
		if wasPrimary {
			lastContact = time.Now()
		}
		w.keys.dropEnded()
		if redis.IsLoadingError(err) {
			w.handleLoading(ctx, isUrgent())
		}

		if !w.mayHaveLease(lastContact) || err != nil && !mayPass(err) {
			w.server.need.setWatched(false)
			err = l.sleep(ctx, pingAfter)
		} else {
			err = l.awaitRedial(ctx, time.Since(lastContact))
		}
		if err != nil {
			return
		}
	}
}

// mayHaveLease reports whether a lease from the last contact with the server can still be valid.
func (w *serverWatch) mayHaveLease(lastContact time.Time) bool {
	l := w.server.locker
	return time.Since(lastContact) < max(l.cfg.ttl, time.Duration(l.longest.Load()))
}

// urgencyAfter returns a [node.DedicatedOptions.IsUrgent]. That has its own copy of lastContact, since the dial
// that replaces a late connection calls it on another goroutine, even after the connection has ended.
func (w *serverWatch) urgencyAfter(lastContact time.Time) func() bool {
	l := w.server.locker
	return func() bool { return w.mayHaveLease(lastContact) && l.handovers.hasTokens() }
}

// connect watches on one connection. It reports whether that has led to the primary.
func (w *serverWatch) connect(ctx context.Context, client *redis.Client, isFirst bool, isUrgent func() bool) (wasPrimary bool, err error) {
	ctx, leave := w.place.take(ctx)
	defer leave()
	if ctx.Err() != nil {
		return false, ctx.Err()
	}

	v := w.server.voter()
	options := node.DedicatedOptions{
		Login:    loginOptions(client, v.Timeout()),
		Timeout:  max(minPingTimeout, v.Timeout()),
		IsUrgent: isUrgent,
	}
	if !isFirst {
		options.First = w.server.firstOfCheckIn
	}
	t, err := node.DriverOf(v.Node).OpenDedicatedConn(ctx, options)
	if err == nil {
		wasPrimary = w.watchOn(ctx, t, isFirst)
	} else {
		w.server.giveWayAfter(err)
	}

	hasGivenWay := ctx.Err() != nil
	if !hasGivenWay {
		w.interrupted.Store(true)
	}
	return wasPrimary, err
}

// watchOn returns when the connection breaks, or no longer leads to the primary. It reports whether it ever did.
func (w *serverWatch) watchOn(ctx context.Context, t *node.DedicatedConn, isFirst bool) (wasPrimary bool) {
	s := w.server
	w.conn.Store(t)
	defer w.conn.Store(nil)
	s.need.watchedAt.Store(new(time.Now()))
	defer s.need.watchedAt.Store(nil)
	defer t.Close()

	run, isPrimary := w.greet(t, isFirst)
	if !isPrimary {
		return false
	}
	checkedIn := s.latest.load()
	known := s.known.load()
	s.need.setWatched(true)

	w.giveWayIfCrowded(t)
	if !isFirst {
		s.locker.checkPool(ctx, 0)
	}
	keys := w.keys.trackOn(t, &s.renewals)
	tick := time.NewTicker(pingAfter)
	defer tick.Stop()
	extraPing := time.NewTimer(w.extraPingPause())
	defer extraPing.Stop()
	for {
		select {
		case <-ctx.Done():
			return true
		case <-t.Broken():
			return true
		case <-w.reviewed:
			// Until the review, the connection to an old primary may have to prove that nothing was lost.
			reviewed := s.known.load()
			if reviewed != known && reviewed != checkedIn {
				return true
			}
			known = reviewed
		case <-extraPing.C:
			if w.needsExtraPing(t, isFirst) && t.Ping() != nil {
				return true
			}
			extraPing.Reset(w.extraPingPause())
		case <-tick.C:
			extraPing.Reset(w.extraPingPause())
			// The run can change behind a proxy that keeps its clients connected.
			now, isPrimary := w.identify(t)
			if !isPrimary || now != run {
				return true
			}
			w.keys.dropEnded()
			w.giveWayIfCrowded(t)
		case <-w.keys.added:
			keys.readAdded()
		case <-t.Invalidated():
			keys.readInvalidated()
		}
	}
}

// needsExtraPing reports whether the watch alone must notice that the server has died in silence. Otherwise the
// subscription's PINGs notice that too, and it reconnects at once.
func (w *serverWatch) needsExtraPing(t *node.DedicatedConn, isFirst bool) bool {
	hasSubscription := w.server.locker.handovers.ready[0].Load()
	isSubscriptionDelayed := t.StandsIn() || w.server.voter().IsBusy()
	return isSubscriptionDelayed || !isFirst && !hasSubscription
}

func (w *serverWatch) extraPingPause() time.Duration {
	if w.server.voter().IsBusy() {
		return pingAfter / 6 // it makes up for the probes that precede a new connection
	}
	return pingAfter / 2
}

// greet is identify for a new connection. It acts on a server that may have changed.
func (w *serverWatch) greet(t *node.DedicatedConn, isFirst bool) (run string, stay bool) {
	s := w.server
	// Before anything else, since a new client waits only for holderGrace. The pool's own check-in reports errors.
	isCheckedIn := !isFirst && s.checkIn(&watchConn{t, t.FirstReply()}) == nil
	// Renewals may be waiting. After a load, handleServing could retire a stand-in with the pool, and so comes first.
	if w.loading == nil {
		t.Settle(isCheckedIn)
	}
	run, stay = w.identify(t)
	if !stay {
		return run, false
	}
	w.handleServing(run)
	t.Settle(isCheckedIn) // before the review, which may need the pool

	switch {
	case isFirst && run != s.latest.load():
		_ = s.checkIn(t)
	case run == "" && w.interrupted.Load():
		// Without a run ID, a quarantine is the only sign that the server has changed.
		left, err := s.review()
		if err != nil || left != 0 {
			s.locker.sawQuarantine(0)
			s.renewals.addAll()
		}
	}

	// The next renewal, which repeats a refused check-in, may be due only after the quarantine.
	isUncheckedRun := s.state() == stateUnchecked && run != s.latest.load()
	if isUncheckedRun {
		s.locker.sawQuarantine(0)
		s.renewals.addAll()
	}
	return run, stay
}

// identify returns the run ID of the connection's server, and whether the connection is to stay.
// A replica is left only once it follows its primary, since its INFO proves nothing until then.
func (w *serverWatch) identify(t *node.DedicatedConn) (run string, stay bool) {
	info, err := t.Info()
	if isReplica(info) && infoField(info, "master_link_status") == "up" {
		w.replicaInfo.Store(&info)
		return "", false
	}
	if err == nil {
		w.recordReplicas(info)
	}
	return infoField(info, "run_id"), err == nil
}

// recordReplicas keeps what an earlier run has shown while the server is young: its replicas may not return.
func (w *serverWatch) recordReplicas(info string) {
	replicas, _ := strconv.Atoi(infoField(info, "connected_slaves"))
	if replicas > 0 || (sighting{info: info}).uptime() > singleLimit {
		w.hadReplicas.Store(replicas > 0)
	}
}

func (w *serverWatch) giveWayIfCrowded(t *node.DedicatedConn) {
	if isCrowded(t.ClientsInfo()) {
		w.server.giveWay()
	}
}
