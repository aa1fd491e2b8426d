package node

import (
	"context"
	"errors"

	"github.com/redis/go-redis/v9"
)

var (
	errNotOneServer   = errors.New("a key can be watched only on a single server")
	errTooManyWatches = errors.New("too many connections already watch keys")
)

// WatchKey opens a connection to one server, on which WATCH has been sent for a key. The connection
// closes when ctx ends. It never reconnects, since a new one would have forgotten the key.
// Options.PoolSize also bounds these connections: each may cost a tunnel's process.
func (n *Node) WatchKey(ctx context.Context, key string) (*redis.Conn, error) {
	switch {
	case n.borrowed:
		return nil, errBorrowed
	case n.topology != Single:
		return nil, errNotOneServer
	}
	watches := int(n.watches.Add(1))
	if limit := n.options.PoolSize; limit > 0 && watches > limit {
		n.watches.Add(-1)
		return nil, errTooManyWatches
	}
	options := n.options
	options.PoolSize = 1
	own := open(n.target, options)
	own.nameless.Store(n.nameless.Load())
	conn := own.client.(*redis.Client).Conn()
	ctx, end := context.WithCancel(ctx)
	detach := context.AfterFunc(n.life, end)
	context.AfterFunc(ctx, func() {
		detach()
		_ = own.Close()
		n.watches.Add(-1)
	})
	// The empty transaction shows in advance whether the server and the ACL allow one.
	_, err := conn.Pipelined(ctx, func(pipe redis.Pipeliner) error {
		pipe.Do(ctx, "multi")
		pipe.Do(ctx, "exec")
		pipe.Do(ctx, "watch", key)
		return nil
	})
	if err != nil {
		end()
		return nil, err
	}
	return conn, nil
}
