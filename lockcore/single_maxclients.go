package lockcore

import (
	"context"
	"strconv"
	"sync"
	"time"

	"dlock/lockcore/node"
)

// The watch and the waiters' subscription reconnect at once, and a renewal only when it is due. Near maxclients
// they would take the places that renewals need, also those of other processes. So they give way: the Locker then
// notices a restart with its next request, and its waiters poll.

const (
	// yieldTime is how long a connection stays away from a crowded server.
	yieldTime = 30 * time.Second
	// reservedPlaces are enough for the renewals of one moment, however large the server is.
	reservedPlaces = 100
)

// isCrowded reports whether the section clients of INFO shows less than a quarter of the places free,
// and fewer than reservedPlaces.
func isCrowded(info string) bool {
	used, _ := strconv.Atoi(infoField(info, "connected_clients"))
	most, _ := strconv.Atoi(infoField(info, "maxclients"))
	return most > 0 && most-used < min(most/4, reservedPlaces)
}

// giveWay closes the watch and the subscription. The watch returns first, and finds out whether there is room for both.
func (s *singleServer) giveWay() {
	s.locker.handovers.places[0].vacate(yieldTime + pingAfter)
	s.watch.place.vacate(yieldTime)
	s.need.setWatched(false)
}

// giveWayAfter takes the error of a request or a connection.
func (s *singleServer) giveWayAfter(err error) {
	handovers := s.locker.handovers
	switch {
	case node.IsFull(err):
		s.giveWay()
	case node.MayBeFull(err) && handovers.ready[0].Load():
		// A proxy whose server is down does the same, and that is when the watch is needed.
		handovers.places[0].vacate(yieldTime)
	}
}

// place is the right to keep a connection that the lock can do without. The zero value is ready.
type place struct {
	mu     sync.Mutex
	vacant time.Time // until when
	leave  context.CancelFunc
}

// take waits until the place may be used. The result ends with ctx, and when the place is vacated.
func (p *place) take(ctx context.Context) (context.Context, context.CancelFunc) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for ctx.Err() == nil && time.Now().Before(p.vacant) {
		timer := time.NewTimer(time.Until(p.vacant))
		p.mu.Unlock()
		select {
		case <-timer.C:
		case <-ctx.Done():
		}
		p.mu.Lock()
	}

	taken, leave := context.WithCancel(ctx)
	p.leave = leave
	return taken, leave
}

func (p *place) vacate(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.vacant = time.Now().Add(d)
	if p.leave != nil {
		p.leave()
	}
}

// awaitRedial pauses between two attempts to connect. A Locker that neither holds nor awaits a lock is in no hurry:
// its pauses grow with the outage, up to pingAfter.
func (l *Locker) awaitRedial(ctx context.Context, outage time.Duration) error {
	for waited := resubscribePause; ; waited += resubscribePause {
		err := l.sleep(ctx, resubscribePause)
		if err != nil || waited >= min(outage, pingAfter) || l.handovers.hasTokens() {
			return err
		}
	}
}
