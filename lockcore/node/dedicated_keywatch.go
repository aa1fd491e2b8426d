package node

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/redis/go-redis/v9"
)

var (
	errNotOneServer   = errors.New("a key can be watched only on a single server")
	errTooManyWatches = errors.New("too many connections already watch keys")
)

// WatchKey opens a connection to one server, and sends WATCH for key on it. The connection closes when ctx ends. It
// never reconnects, since a new connection would not be watching the key. As long as the caller sends no other command,
// the WATCH is repeated every 2 s, so that no idle timeout closes the connection.
// Options.PoolSize also limits the number of these connections, since with a tunnel each one may start a process.
func (d *Driver) WatchKey(ctx context.Context, key string) (*redis.Conn, error) {
	return d.WatchKeys(ctx, []string{key})
}

// MaxWatches is how many connections of [Driver.WatchKey] may be open at a time, or 0 if there is no limit.
func (n *Node) MaxWatches() int { return n.options.PoolSize }

// WatchKeys is [Driver.WatchKey] for several keys, which need not be in one hash slot.
func (d *Driver) WatchKeys(ctx context.Context, keys []string) (*redis.Conn, error) {
	n := d.node
	switch {
	case n.borrowed:
		return nil, errBorrowed
	case n.topology != Single:
		return nil, errNotOneServer
	}

	watches := int(n.watches.Add(1))
	if limit := n.options.PoolSize; limit > 0 && watches > limit {
		n.watches.Add(-1)
		return nil, &StageError{Dial, errTooManyWatches}
	}

	options := n.options
	options.PoolSize = 1
	own := n.duplicate(options)
	alive := newKeepAlive(n.Timeout())
	own.Client().AddHook(patientDialing{alive})
	conn := own.Client().(*redis.Client).Conn()

	ctx, end := context.WithCancel(ctx)
	detach := context.AfterFunc(n.life, end)
	closeOwn := sync.OnceFunc(func() {
		detach()
		_ = own.Close()
		n.watches.Add(-1)
	})
	context.AfterFunc(ctx, closeOwn)

	// Rewatch also sends an empty MULTI and EXEC, which shows now whether the server and the ACL allow transactions.
	if _, err := Rewatch(ctx, conn, keys); err != nil {
		end()
		closeOwn() // now, so that this connection does not count against MaxWatches when the caller retries
		return nil, err
	}
	if len(keys) > 0 {
		alive.start(ctx, conn, keys[0])
	}
	return conn, nil
}

// watchesPerTrip is the most WATCH commands in one pipeline, so that a long list of keys does not block the server.
// Before Redis 7.2, each WATCH scans all the keys that its connection already watches.
const watchesPerTrip = 1000

// Rewatch reports whether any key that conn has watched so far was written since its WATCH. It finds out with an empty
// MULTI and EXEC, which writes nothing and ends all of conn's watches. It then sends WATCH for each of keys.
func Rewatch(ctx context.Context, conn *redis.Conn, keys []string) (written bool, err error) {
	pipe := conn.Pipeline()
	pipe.Do(ctx, "multi")
	exec := pipe.Do(ctx, "exec")
	for some := range slices.Chunk(keys, watchesPerTrip) {
		for _, key := range some {
			pipe.Do(ctx, "watch", key)
		}
		replies, first := pipe.Exec(ctx)
		written = errors.Is(exec.Err(), redis.Nil)
		if first != nil && !errors.Is(first, redis.Nil) {
			return written, first
		}
		for _, reply := range replies {
			if reply != exec && reply.Err() != nil {
				return written, reply.Err()
			}
		}
	}
	return written, nil
}
