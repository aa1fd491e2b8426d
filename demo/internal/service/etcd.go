package service

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"dlock/lockcore/consensus"
)

// Etcd takes locks from etcd's lock service, with keys that begin with Space.
type Etcd struct{ URL, Space string }

func (e Etcd) operate(do func(*consensus.Etcd) error) error {
	c, err := consensus.OpenEtcd(e.URL, operator)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	return unlessGone(do(c))
}

func unlessGone(err error) error {
	if errors.Is(err, consensus.ErrGone) {
		return nil
	}
	return err
}

// Prepare deletes a missing key, which needs a quorum and write permission.
func (e Etcd) Prepare(ctx context.Context) error {
	return e.Evict(ctx, Hold{Key: e.Space + "/", Fence: 1})
}

// Evict deletes the holder's key.
func (e Etcd) Evict(ctx context.Context, h Hold) error {
	return e.operate(func(c *consensus.Etcd) error { return c.Unlock(ctx, h) })
}

// Clean revokes the leases that still have keys.
func (e Etcd) Clean(ctx context.Context) error {
	return e.operate(func(c *consensus.Etcd) error {
		return c.Keys(ctx, e.Space+"/", func(kv consensus.KV) {
			_ = c.Revoke(ctx, kv.Lease) // or the lease runs out
		})
	})
}

type etcdConn struct {
	client  *consensus.Etcd
	space   string
	id      int64
	granted time.Duration
	endWait atomic.Pointer[context.CancelCauseFunc]
}

func (e Etcd) connect(ctx context.Context, o Options) (_ conn, err error) {
	c := &etcdConn{space: e.Space}
	if c.client, err = consensus.OpenEtcd(e.URL, o.client()); err != nil {
		return nil, err
	}
	if c.id, c.granted, err = c.client.Grant(ctx, o.TTL); err != nil {
		_ = c.client.Close()
		return nil, err
	}
	return c, nil
}

func (c *etcdConn) lease() time.Duration { return c.granted }

func (c *etcdConn) renew(ctx context.Context) error {
	member := c.client.Member()
	err := c.client.KeepAlive(ctx, c.id)
	// A wait on a hung member would never end, and its queue entry would block all other waiters.
	if end := c.endWait.Load(); end != nil && c.client.Member() != member {
		(*end)(errors.New("its etcd member is unreachable"))
	}
	return err
}

func (c *etcdConn) lock(ctx context.Context, name string, patience time.Duration) (Hold, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	c.endWait.Store(&end)
	return c.client.Lock(ctx, c.space+"/"+name, c.id)
}

func (c *etcdConn) unlock(ctx context.Context, h Hold) error { return c.client.Unlock(ctx, h) }

func (c *etcdConn) close(ctx context.Context) {
	_ = c.client.Revoke(ctx, c.id) // or the lease runs out
	_ = c.client.Close()
}
