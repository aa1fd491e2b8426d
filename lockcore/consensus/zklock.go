package consensus

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/google/uuid"

	"dlock/lockcore/node"
)

// Lock waits in line below the path dir, with nodes as Curator's InterProcessMutex writes them.
// It goes on while members fail, until ctx ends. A client that cannot leave the line then
// ends its session, so each contender needs a client of its own.
func (c *ZooKeeper) Lock(ctx context.Context, dir, owner string) (h Hold, err error) {
	if c.options.ReadOnly {
		return Hold{}, node.ErrReadOnly
	}

	// By this name the node is found again if the answer to making it was lost.
	stem := "_c_" + uuid.NewString() + "-lock-"
	if err = c.join(ctx, dir, stem, owner); err == nil || KindOf(err).Transient() {
		err = persist(ctx, func() (err error) {
			h, err = c.await(ctx, dir, stem, owner)
			return err
		})
	}

	if err != nil {
		_ = c.leave(ctx, func(ctx context.Context) error {
			names, at, err := c.line(ctx, dir, stem)
			if at < 0 {
				return err
			}
			return c.delete(ctx, path.Join(dir, names[at]))
		})
		return Hold{}, err
	}
	return h, nil
}

// Unlock gives a lock back, or returns [ErrGone]. After any other error the session is ended.
func (c *ZooKeeper) Unlock(ctx context.Context, h Hold) error {
	if c.options.ReadOnly {
		return node.ErrReadOnly
	}
	return c.leave(ctx, func(ctx context.Context) error { return c.delete(ctx, h.Key) })
}

// KeepAlive returns when the leader has answered this session. A read would not tell that:
// a follower answers reads for a while after it has lost its leader.
func (c *ZooKeeper) KeepAlive(ctx context.Context) error { return c.Sync(ctx) }

func (c *ZooKeeper) join(ctx context.Context, dir, stem, owner string) error {
	// The request is awaited in any case: it must not overtake the leaving of the line.
	_, err := c.ask(context.WithoutCancel(ctx), func(conn *zk.Conn) (any, error) {
		return nil, create(conn, path.Join(dir, stem), []byte(owner), zk.FlagEphemeralSequential)
	})
	return err
}

// create makes a node, and the nodes above it that are missing.
func create(conn *zk.Conn, name string, data []byte, flags int32) error {
	_, err := conn.Create(name, data, flags, zk.WorldACL(zk.PermAll))
	if errors.Is(err, zk.ErrNoNode) && name != "/" {
		if err = create(conn, path.Dir(name), nil, zk.FlagPersistent); err == nil || errors.Is(err, zk.ErrNodeExists) {
			_, err = conn.Create(name, data, flags, zk.WorldACL(zk.PermAll))
		}
	}
	return err
}

// line lists the contenders by their numbers, and finds ours; at is -1 without it.
func (c *ZooKeeper) line(ctx context.Context, dir, stem string) (names []string, at int, err error) {
	if names, err = c.Children(ctx, dir); errors.Is(err, ErrGone) {
		err = nil
	}

	place := func(name string) string {
		_, n, _ := strings.Cut(name, "-lock-")
		return n
	}
	names = slices.DeleteFunc(names, func(n string) bool { return place(n) == "" })
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(place(a), place(b)) })
	at = slices.IndexFunc(names, func(n string) bool { return strings.HasPrefix(n, stem) })
	return names, at, err
}

func (c *ZooKeeper) await(ctx context.Context, dir, stem, owner string) (Hold, error) {
	for {
		names, at, err := c.line(ctx, dir, stem)
		switch {
		case err != nil:
		case at < 0:
			err = c.join(ctx, dir, stem, owner)
		case at == 0:
			return c.claim(ctx, dir, stem, names)
		default:
			err = c.waitInLine(ctx, at)
		}
		if err != nil {
			return Hold{}, err
		}
	}
}

// claim makes a hold of the first node in line.
func (c *ZooKeeper) claim(ctx context.Context, dir, stem string, line []string) (Hold, error) {
	for _, name := range line[1:] {
		if strings.HasPrefix(name, stem) { // of a request that came through late
			if err := c.delete(ctx, path.Join(dir, name)); err != nil {
				return Hold{}, err
			}
		}
	}

	key := path.Join(dir, line[0])
	return c.ask(ctx, func(conn *zk.Conn) (Hold, error) {
		_, stat, err := conn.Get(key)
		if err != nil {
			return Hold{}, err
		}
		if stat.EphemeralOwner != conn.SessionID() { // of an earlier session, which may end at any moment
			return Hold{}, zk.ErrNoNode
		}
		return Hold{Key: key, Fence: stat.Czxid}, nil
	})
}

// waitInLine spaces the polls of a contender that has others ahead of it. It sets no watch,
// because go-zookeeper 1.0.4 has a data race when it reconnects with one pending. Those further
// back poll less often, so that a long queue adds little load and the next in line is prompt.
func (c *ZooKeeper) waitInLine(ctx context.Context, ahead int) error {
	const perContender, longest = 5 * time.Millisecond, 250 * time.Millisecond
	select {
	case <-time.After(min(time.Duration(ahead)*perContender, longest)):
		return nil
	case <-ctx.Done():
		return c.broken(ctx.Err())
	}
}

func (c *ZooKeeper) delete(ctx context.Context, name string) error {
	_, err := c.ask(ctx, func(conn *zk.Conn) (any, error) { return nil, conn.Delete(name, -1) })
	return err
}

// leave removes our node, or else ends the session: the node would block all others as long as the session lives.
func (c *ZooKeeper) leave(ctx context.Context, remove func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.Patience())
	defer cancel()
	err := persist(ctx, func() error { return remove(ctx) })
	if err != nil && !errors.Is(err, ErrGone) {
		s, _ := c.current()
		c.drop(s)
	}
	return err
}

// persist tries again while members fail, until ctx ends.
func persist(ctx context.Context, try func() error) error {
	for {
		err := try()
		if !KindOf(err).Transient() {
			return err
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return err
		}
	}
}
