package lockcore_test

import (
	"context"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2/server"

	"dlock/lockcore"
	"dlock/lockcore/node"
	"dlock/lockcore/testdata/tlstest"
)

const (
	plainAddress = "redis://127.0.0.1:1"
	tlsAddress   = "rediss://127.0.0.1:1"
)

// load is that of a node which has restarted.
type load struct {
	isDone     atomic.Bool
	deniesInfo atomic.Bool
	refusals   atomic.Int64
}

func (n *bubbleNode) restartAndLoad(from snapshot) *load {
	l := new(load)
	n.restart(from)
	n.intercept(func(peer *server.Peer, command string, _ ...string) bool {
		if command == "INFO" && l.deniesInfo.Load() {
			peer.WriteError("NOPERM this user has no permissions to run the 'info' command")
			return true
		}
		isRefused := !l.isDone.Load() && (command == "PING" || strings.HasPrefix(command, "EVAL"))
		if isRefused {
			l.refusals.Add(1)
			peer.WriteError("LOADING Redis is loading the dataset in memory")
		}
		return isRefused
	})
	return l
}

// addressClient uses one address, which leads to one of a scene's nodes.
type addressClient struct {
	node     *node.Node
	locker   *lockcore.Locker
	target   atomic.Int64
	dials    atomic.Int64
	dialTime atomic.Int64
}

func (s *scene) clientOf(url string, target int64) *addressClient {
	c := new(addressClient)
	c.target.Store(target)
	links := s.newClient().links
	connect := func(ctx context.Context) (net.Conn, error) {
		c.dials.Add(1)
		select {
		case <-time.After(time.Duration(c.dialTime.Load())):
			return links[c.target.Load()].connect(ctx)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	options := node.Options{Timeout: time.Second}
	options.Dialer = func(ctx context.Context, _, _ string) (net.Conn, error) { return connect(ctx) }
	if url == tlsAddress {
		proxy := tlstest.New(s.t, connect)
		options.Dialer = proxy.Dial
		options.TLSConfig = proxy.Client
	}

	var err error
	c.node, err = node.Open(url, options)
	s.is("the node", err, nil)
	c.locker, err = lockcore.New([]*node.Node{c.node}, s.plan.mutation, tenMinutes)
	s.is("the Locker", err, nil)
	return c
}

func (c *addressClient) close() {
	_ = c.locker.Close()
	_ = c.node.Close()
}

// hold returns once the watch has connected.
func (c *addressClient) hold(s *scene) *lockcore.Lock {
	k, err := c.locker.TryAcquire(background, "job")
	s.is("the lock", err, nil)
	time.Sleep(2 * time.Second)
	return k
}

// fillPool keeps a second request from opening a connection to another server by chance.
func (c *addressClient) fillPool() {
	var pings sync.WaitGroup
	for range 4 {
		pings.Go(func() { _ = c.node.Client().Ping(background).Err() })
	}
	pings.Wait()
}

// isGrantedOn reports whether a new client of that node gets the lock while k is valid.
func (s *scene) isGrantedOn(target int64, k *lockcore.Lock, wait time.Duration) bool {
	rival := s.clientOf(plainAddress, target)
	defer rival.close()
	_, err := rival.locker.Acquire(background, "job", lockcore.WithWait(wait))
	return err == nil && k.Valid()
}

// Once the data is loaded, a new connection takes long, as from far away.
func TestAHolderConnectsWhileItsServerLoads(t *testing.T) {
	t.Parallel()
	for want, mutation := range lockcore.Outcomes(t, "unprepared pool", true, false) {
		playRestarts(t, 1, mutation, func(s *scene) {
			holder := s.clientOf(tlsAddress, 0)
			defer holder.close()
			k := holder.hold(s)
			load := s.nodes[0].restartAndLoad(noData)

			time.Sleep(33*time.Second + time.Millisecond)
			holder.dialTime.Store(int64(time.Minute))
			load.isDone.Store(true)
			time.Sleep(time.Second)
			if got := s.nodes[0].redis.Exists(k.Key()); got != want {
				t.Errorf("the holder has put its lock back: %v", got)
			}
		})
	}
}

func TestAHolderSparesALoadingServerItsHandshakes(t *testing.T) {
	t.Parallel()
	for want, mutation := range lockcore.Outcomes(t, "impatient watch", true, false) {
		playRestarts(t, 1, mutation, func(s *scene) {
			const seconds = 33
			holder := s.clientOf(tlsAddress, 0)
			defer holder.close()
			holder.hold(s)
			load := s.nodes[0].restartAndLoad(noData)

			time.Sleep(seconds * time.Second)
			isSpared := holder.dials.Load() <= seconds && load.refusals.Load() <= 12*seconds
			if isSpared != want {
				t.Errorf("the server has had %d connections and %d requests", holder.dials.Load(), load.refusals.Load())
			}
		})
	}
}

func TestAHolderFollowsItsAddressFromAServerThatLoads(t *testing.T) {
	t.Parallel()
	for name, url := range map[string]string{"loading pool": plainAddress, "endless patience": tlsAddress} {
		for want, mutation := range lockcore.Outcomes(t, name, false, true) {
			playRestarts(t, 2, mutation, func(s *scene) {
				holder := s.clientOf(url, 0)
				defer holder.close()
				k := holder.hold(s)
				s.nodes[0].restartAndLoad(noData)

				time.Sleep(5 * time.Second)
				holder.fillPool()
				holder.target.Store(1)
				time.Sleep(5 * time.Second)
				if got := k.Valid() && !s.nodes[1].redis.Exists(k.Key()); got != want {
					t.Errorf("%s: the holder relies on a lock that the new server lacks: %v", name, got)
				}
			})
		}
	}
}

// The empty server has run for a while, as behind a health check, so it waits only briefly for holders.
func TestAHolderReachesAnEmptyServerThatReplacesALoadingOne(t *testing.T) {
	t.Parallel()
	for want, mutation := range lockcore.Outcomes(t, "patience without TLS", false, true) {
		playRestarts(t, 2, mutation, func(s *scene) {
			s.nodes[1].restart(noData)
			holder := s.clientOf(plainAddress, 0)
			defer holder.close()
			k := holder.hold(s)
			s.nodes[0].restartAndLoad(noData)

			time.Sleep(time.Second)
			holder.target.Store(1)
			if got := s.isGrantedOn(1, k, time.Second); got != want {
				t.Errorf("two holders: %v", got)
			}
		})
	}
}

// The old server has the lock and is ready first, so no request finds it loading once the watch has reached the new one.
func TestAPoolFollowsTheWatchFromOneLoadingServerToAnother(t *testing.T) {
	t.Parallel()
	type variant struct{ hasFullPool, deniesInfo bool }
	for _, v := range []variant{{}, {hasFullPool: true}, {deniesInfo: true}, {hasFullPool: true, deniesInfo: true}} {
		playRestarts(t, 2, nil, func(s *scene) {
			before := s.nodes[0].restartAndLoad(noData)
			before.deniesInfo.Store(v.deniesInfo)
			before.isDone.Store(true)
			holder := s.clientOf(plainAddress, 0)
			defer holder.close()
			k := holder.hold(s)
			oldLoad := s.nodes[0].restartAndLoad(s.nodes[0].save())
			oldLoad.deniesInfo.Store(v.deniesInfo)
			newLoad := s.nodes[1].restartAndLoad(noData)
			newLoad.deniesInfo.Store(v.deniesInfo)

			time.Sleep(2 * time.Second)
			if v.hasFullPool {
				holder.fillPool()
			}
			holder.target.Store(1)
			time.Sleep(time.Second)
			oldLoad.isDone.Store(true)
			time.Sleep(time.Second)
			newLoad.isDone.Store(true)
			if s.isGrantedOn(1, k, time.Minute) {
				t.Errorf("%+v: two holders", v)
			}
		})
	}
}
