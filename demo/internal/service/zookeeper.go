package service

import (
	"context"
	"path"
	"time"

	"dlock/lockcore/consensus"
)

// ZooKeeper takes locks as Curator does, in the node Space below the URL's path.
type ZooKeeper struct{ URL, Space string }

// longestSession is the longest timeout that a server grants by default. It silently shortens longer ones.
const longestSession = 40 * time.Second

func (z ZooKeeper) operate(do func(c *consensus.ZooKeeper, space string) error) error {
	c, err := consensus.OpenZooKeeper(z.URL, operator, longestSession)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	return unlessGone(do(c, path.Join(c.Root(), z.Space)))
}

// Prepare takes a first lock, which makes the node Space.
func (z ZooKeeper) Prepare(ctx context.Context) error {
	return z.operate(func(c *consensus.ZooKeeper, space string) error {
		err := c.KeepAlive(ctx) // Lock would wait for a server that is not there
		if err == nil {
			_, err = c.Lock(ctx, space, "demo")
		}
		return err
	})
}

// Evict deletes the holder's node.
func (z ZooKeeper) Evict(ctx context.Context, h Hold) error {
	return z.operate(func(c *consensus.ZooKeeper, _ string) error { return removeTree(ctx, c, h.Key) })
}

// Clean deletes the node Space.
func (z ZooKeeper) Clean(ctx context.Context) error {
	return z.operate(func(c *consensus.ZooKeeper, space string) error { return removeTree(ctx, c, space) })
}

func removeTree(ctx context.Context, c *consensus.ZooKeeper, top string) error {
	names, err := c.Children(ctx, top)
	for i := 0; i < len(names) && err == nil; i++ {
		err = removeTree(ctx, c, path.Join(top, names[i]))
	}
	if err == nil {
		err = c.Unlock(ctx, Hold{Key: top})
	}
	return unlessGone(err)
}

type zooKeeperConn struct {
	client       *consensus.ZooKeeper
	space, owner string
	timeout      time.Duration
}

func (z ZooKeeper) connect(ctx context.Context, o Options) (conn, error) {
	c, err := consensus.OpenZooKeeper(z.URL, o.client(), o.TTL)
	if err != nil {
		return nil, err
	}
	if err := c.KeepAlive(ctx); err != nil {
		_ = c.Close()
		return nil, err
	}
	return &zooKeeperConn{c, path.Join(c.Root(), z.Space), o.Owner, min(o.TTL, longestSession)}, nil
}

// lease is two thirds of the timeout, as in ZooKeeper's own clients: the leader expires
// sessions, and a follower forwards a heartbeat to it with a delay.
func (c *zooKeeperConn) lease() time.Duration { return c.timeout * 2 / 3 }

func (c *zooKeeperConn) renew(ctx context.Context) error { return c.client.KeepAlive(ctx) }

func (c *zooKeeperConn) lock(ctx context.Context, name string, patience time.Duration) (Hold, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return c.client.Lock(ctx, path.Join(c.space, name), c.owner)
}

func (c *zooKeeperConn) unlock(ctx context.Context, h Hold) error { return c.client.Unlock(ctx, h) }

func (c *zooKeeperConn) close(context.Context) { _ = c.client.Close() }
