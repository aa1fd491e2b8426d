package lockcore_test

import (
	"time"

	"dlock/lockcore"
)

// Faults that cause no error anywhere.
const (
	faultObserver = "blocked observer"
	faultSilence  = "silently dead connection"
)

// blockedBy is an observer whose functions all block while b is shut.
func blockedBy(b *barrier) lockcore.Observer {
	return lockcore.Observer{
		Refused:  func(string, error) { b.pass(nil) },
		Acquired: func(lockcore.Acquisition) { b.pass(nil) },
		Renewed:  func(string, time.Duration, error) { b.pass(nil) },
		Ended:    func(string, time.Duration, error) { b.pass(nil) },
	}
}

func (c *client) blockObserver(d time.Duration) {
	c.observer.close()
	defer c.observer.open()
	c.w.pause(d)
}

// replacedWithin is how long a client may keep a dead subscription: 3 s until its ping,
// 1 s for the reply, and up to 1 s for a connection that is being made meanwhile.
const replacedWithin = 5 * time.Second

// dropSilently has the client's present connections to node i carry nothing any more, as
// when a firewall loses its state. New connections work. It checks that the client gives
// up its subscription, unless stop is closed first.
func (c *client) dropSilently(i int, stop <-chan struct{}) {
	wires := c.links[i].kill()
	over := time.After(replacedWithin + c.w.tolerance)
	for _, w := range wires {
		defer w.cut()
	}
	for _, w := range wires {
		if !w.subscribes() {
			continue
		}
		select {
		case <-w.hungUp:
		case <-stop:
			return
		case <-over:
			c.w.book.wrong("c%d still listens to a connection to node %d that died %v ago", c.id, i, replacedWithin)
			return
		}
	}
}

// kill returns the connections of the link that were alive until now.
func (l *link) kill() []*wire {
	l.site.mu.Lock()
	defer l.site.mu.Unlock()
	var killed []*wire
	for w := range l.site.wires {
		w.mu.Lock()
		// Fake time stands still during a handshake, so that must end; see network.instant.
		if w.link == l && !w.dead && w.used {
			w.dead, killed = true, append(killed, w)
		}
		w.mu.Unlock()
	}
	return killed
}

func (w *wire) isDead() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.dead
}

func (w *wire) subscribes() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.pushes
}
