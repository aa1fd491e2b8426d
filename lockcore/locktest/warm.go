package locktest

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore"
	"dlock/lockcore/internal/rig"
	"dlock/lockcore/locktest/port"
	"dlock/lockcore/node"
)

// compiled returns the lock core's scripts after each has run once on a spare server.
// All embedded servers of a process share what one has compiled. Otherwise the first
// lock would spend its node timeout on the compiler.
var compiled = sync.OnceValues(func() (map[string]string, error) {
	p, spare, err := startServer(nil)
	if err != nil {
		return nil, err
	}
	defer p.Release()
	defer spare.Kill()
	scripts := rig.Scripts()
	return scripts, visit(p, func(ctx context.Context, c redis.UniversalClient) error {
		for _, source := range scripts {
			var reply redis.Error // a script without keys fails, after it was compiled
			if err := c.Eval(ctx, source, nil).Err(); err != nil && !errors.As(err, &reply) {
				return err
			}
		}
		return nil
	})
})

// markAsNew writes the marker of a node that has forgotten nothing, with the least TTL.
// That saves the first lock two round trips. And a node that is down during the first
// lock does not look emptied when it is back.
func markAsNew(p *port.Port) error {
	return visit(p, func(ctx context.Context, c redis.UniversalClient) error {
		return c.Set(ctx, lockcore.NodeKey(lockcore.DefaultPrefix), "0 1 ", 0).Err()
	})
}

func visit(p *port.Port, do func(context.Context, redis.UniversalClient) error) error {
	n, err := node.Open("redis://"+port.Addr(p.Number), node.Options{Timeout: time.Minute, DialTimeout: time.Minute})
	if err != nil {
		return err
	}
	defer n.Close()
	return do(context.Background(), n.Client())
}
