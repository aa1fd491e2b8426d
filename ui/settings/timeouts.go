package settings

import (
	"time"

	"dlock/inspect/dialect"
	"dlock/lockcore/node"
	"dlock/ui/option"
)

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

// AllowSlowServer raises the default timeout for a single node. A diagnosis is most needed while a server is slow, and
// there are no other nodes whose polls it would delay.
func (s *Settings) AllowSlowServer() {
	if len(s.Nodes) <= 1 && s.From("timeout").Kind == FromDefault {
		s.Timeout = max(s.Timeout, farTimeout)
	}
}

// TimeoutOption is the option that other commands need for a server whose poll has taken so long, if any.
func (s *Settings) TimeoutOption(slowestPoll time.Duration) []string {
	isRaised := s.From("timeout").Kind == FromDefault && s.Timeout > node.DefaultTimeout && s.Tunnel == nil
	if !isRaised || slowestPoll < node.DefaultTimeout || s.Store() != dialect.Redis {
		return nil
	}
	return []string{"--timeout", option.ShortDuration(s.Timeout)}
}
