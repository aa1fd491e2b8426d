package lockcore

import "time"

// After a restart, a single server's holders race with new clients that may be much nearer to it. These margins
// let the holders win if their round trip is at most supportedRoundTrip. The models starting and loading check them.
const (
	supportedRoundTrip = 300 * time.Millisecond

	// holderCheckIn is how long a holder's watch needs to check in on a server that has started: two pauses between
	// its overlapping dials, half a round trip each for TCP's reply and the check-in, two for TLS 1.2, and one each for
	// HELLO, SELECT and a PING.
	holderCheckIn = 200*time.Millisecond + 6*supportedRoundTrip

	// holderReturn is how long a holder needs to put its entry back. After the check-in, its pool takes five round
	// trips to connect, and five to renew and to reinstate, since the server lacks both scripts. A server accepts no
	// entry while it loads its data, so no uptime replaces this part of a quarantine while a lease may be valid.
	holderReturn = holderCheckIn + 10*supportedRoundTrip

	// holderGrace is how long any server stays without a marker, since a health check may have kept all clients
	// away until now. It suffices only for a nearby holder, but the first lock of each prefix pays it.
	holderGrace = 300 * time.Millisecond
)

// markingPause is the time in which a server without a marker awaits its holders. Only they can tell an emptied
// server from a new one.
type markingPause struct {
	until       time.Time
	justStarted bool
}

// pauseFor returns how long the server stays without a marker.
func (s *singleServer) pauseFor(seen sighting) time.Duration {
	if !seen.hasUptime() || s.locker.cfg.trustRestarts || seen.isFirstAtItsAddress() {
		return holderGrace
	}
	return max(holderGrace, holderCheckIn-seen.uptime())
}

// pauseError is why the server does not vote during a markingPause. It is nil at other times.
func (s *singleServer) pauseError(resource string) error {
	pause := s.pause.Load()
	if pause == nil {
		return nil
	}
	left := time.Until(pause.until)
	if left <= 0 {
		return nil
	}
	cause := &QuarantineError{Left: left, JustStarted: pause.justStarted, alone: true, unused: true}
	return &NoQuorumError{Resource: resource, Need: 1, Of: 1, Nodes: []NodeError{{s.voter().Name(), cause}}}
}
