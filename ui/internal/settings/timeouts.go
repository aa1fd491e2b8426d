package settings

import (
	"time"

	"dlock/lockcore/node"
)

// defaultTimeout allows for a tunnel, a slow link and a server in trouble, none of which is an outage.
const defaultTimeout = 2 * time.Second

// ConnectTimeout bounds connecting to Redis. The name lookup, TCP and TLS each take round trips.
func (s *Settings) ConnectTimeout() time.Duration {
	return s.Timeout + 4*min(s.Timeout, node.DefaultTimeout)
}

// FirstReplyTimeout is how long a locking command waits for a node, to which it has yet to
// connect. Voters and tunnels are connected beforehand.
func (s *Settings) FirstReplyTimeout() time.Duration {
	if len(s.Nodes) > 1 || s.Tunnel != nil {
		return s.Timeout
	}
	return s.Timeout + s.ConnectTimeout()
}

// ForNearbyLock returns the settings with which a locking command first tries its nodes. Time spent on a hung node
// counts against the lock's validity, so their timeout is shorter than an inspection's. It returns nil if the user has
// set the timeout, or with --via, where each timeout costs a login.
func (s *Settings) ForNearbyLock() *Settings {
	if s.From("timeout").Kind != FromDefault || s.Tunnel != nil {
		return nil
	}
	nearby := *s
	nearby.Timeout = node.DefaultTimeout
	return &nearby
}
