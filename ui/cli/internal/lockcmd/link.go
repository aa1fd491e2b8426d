package lockcmd

import (
	"context"
	"time"

	"dlock/lockcore/node"
	"dlock/ui/cli/internal/cmdutil"
)

// openForLink chooses the default timeout before any lock is requested. It keeps the short one unless only the long
// one reaches a quorum, as through a distant tunnel.
func openForLink(f *cmdutil.Factory, l Lease) (*Locker, error) {
	short := f.Settings.ForNearbyLock()
	if short == nil {
		return openWith(f, &f.Settings, l)
	}

	nearby, err := openWith(f, short, l)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	if nearby.connectQuorum(f.Context) {
		return nearby, nil
	}
	if time.Since(began) < short.Timeout {
		return nearby, nil // nothing has timed out, and the lock core reports the cause
	}

	distant, err := openWith(f, &f.Settings, l)
	if err != nil {
		nearby.Close()
		return nil, err
	}
	if !distant.connectQuorum(f.Context) {
		distant.Close()
		return nearby, nil
	}
	nearby.Close()
	return distant, nil
}

// connectQuorum connects to all nodes, and reports whether a quorum has replied. The other nodes then get a quarter
// of that time more, so that those at the same distance need no second connection. Close ends the remaining attempts.
func (l *Locker) connectQuorum(ctx context.Context) bool {
	began := time.Now()
	results := make(chan error, len(l.nodes))
	for _, n := range l.nodes {
		go func() { results <- connect(ctx, n) }()
	}

	quorum := len(l.nodes)/2 + 1
	var connected, failed int
	var grace <-chan time.Time
	for range l.nodes {
		select {
		case err := <-results:
			if err == nil {
				connected++
			} else {
				failed++
			}
		case <-grace:
			return true
		case <-ctx.Done():
			return false
		}
		if len(l.nodes)-failed < quorum {
			return false
		}
		if connected >= quorum && grace == nil {
			grace = time.After(time.Since(began) / 4)
		}
	}
	return true
}

func connect(ctx context.Context, n *node.Node) error {
	if n.Topology() == node.Cluster { // a PING could go to a hung shard that the lock does not need
		_, err := n.Primaries(ctx)
		return err
	}
	return n.Ping(ctx)
}
