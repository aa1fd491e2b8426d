package lockcore

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// watchAfter spares a short program the connection of a serverWatch.
const watchAfter = 50 * time.Millisecond

// serverWatch keeps one connection to a single node, which a restart breaks. The Locker then reconnects,
// reviews the marker and renews its locks. So an emptied server is quarantined before a new client takes it
// for a new one, and a holder learns of its loss at once. The connection also serves lossless.go and keywatch.go.
type serverWatch struct {
	once sync.Once
	// interrupted is set from when the connection breaks until the next review.
	interrupted atomic.Bool
	reviewed    chan struct{}
	tether      atomic.Pointer[node.Tether] // nil while there is none
	replicaInfo atomic.Pointer[string]      // of the last server that became a replica
	keys        keyWatch
}

func newSingleNode() *singleNode {
	s := new(singleNode)
	s.watch.reviewed = make(chan struct{}, 1)
	s.watch.keys.added = make(chan struct{}, 1)
	return s
}

// startWatch starts the serverWatch of a single node, once. A lock without a watchdog cannot react to it.
func (l *Locker) startWatch(cfg *config) {
	if l.single != nil && cfg.watchdog {
		l.single.watch.once.Do(func() { l.background.Go(l.watchServer) })
	}
}

func (w *serverWatch) noteReview() {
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
	t := w.tether.Load()
	if t == nil {
		return ""
	}
	info, _ := t.Info() // a connection that has broken proves nothing
	return info
}

// watchServer runs until the Locker or its node is closed.
func (l *Locker) watchServer() {
	v := l.voters[0]
	client, isOneServer := v.Client().(*redis.Client)
	firstRun := l.single.known.load()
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

	isFirst := true
	for lastContact := time.Now(); ; isFirst = false {
		t, err := v.OpenTether(ctx, loginOptions(client, v.Timeout()), max(minPingTimeout, v.Timeout()))
		if isClientClosed(err) {
			return
		}
		if err == nil && l.watchOn(ctx, t, isFirst, firstRun) {
			lastContact = time.Now()
		}
		l.single.watch.interrupted.Store(true)
		l.single.watch.keys.dropEnded()

		// Only a lease that is still valid makes it urgent.
		pause := resubscribePause
		isUrgent := time.Since(lastContact) < max(l.cfg.ttl, time.Duration(l.longest.Load()))
		if !isUrgent || err != nil && !mayPass(err) {
			pause = pingAfter
		}
		if l.sleep(ctx, pause) != nil {
			return
		}
	}
}

// watchOn returns when the connection breaks, or no longer leads to the primary. It reports whether it ever did.
func (l *Locker) watchOn(ctx context.Context, t *node.Tether, isFirst bool, firstRun string) (wasPrimary bool) {
	w := &l.single.watch
	w.tether.Store(t)
	defer w.tether.Store(nil)
	defer t.Close()

	run, isPrimary := w.identify(t)
	if !isPrimary {
		return false
	}
	known := firstRun
	if !isFirst || run != firstRun {
		if left, err := l.review(); err != nil || left != 0 {
			l.sawQuarantine(0)
		}
		known = l.single.known.load()
		l.schedule.renewAll()
	}

	keys := w.keys.trackOn(t)
	tick := time.NewTicker(pingAfter)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return true
		case <-t.Broken():
			return true
		case <-w.reviewed:
			if l.single.known.load() != known {
				return true
			}
		case <-tick.C:
			// The run can change behind a proxy that keeps its clients connected.
			if now, isPrimary := w.identify(t); !isPrimary || now != run {
				return true
			}
			w.keys.dropEnded()
		case <-w.keys.added:
			keys.readAdded()
		case <-t.Invalidated():
			keys.readInvalidated()
		}
	}
}

// identify returns the run ID of the connection's server, and whether the connection is to stay.
// A replica is left only once it follows its primary, since its INFO proves nothing until then.
func (w *serverWatch) identify(t *node.Tether) (run string, stay bool) {
	info, err := t.Info()
	if isReplica(info) && infoField(info, "master_link_status") == "up" {
		w.replicaInfo.Store(&info)
		return "", false
	}
	return infoField(info, "run_id"), err == nil
}
