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
)

// loadingServer is the first node of a scene, which has restarted without a holder's lock and loads its data.
type loadingServer struct {
	lock      *lockcore.Lock
	node      *node.Node
	locker    *lockcore.Locker
	hasLoaded atomic.Bool
	refusals  atomic.Int64
}

func (l *loadingServer) close() {
	_ = l.locker.Close()
	_ = l.node.Close()
}

func restartAndLoad(s *scene, dial func(context.Context) (net.Conn, error)) *loadingServer {
	dialer := func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) }
	n, err := node.Open("redis://127.0.0.1:1", node.Options{Timeout: time.Second, Dialer: dialer})
	s.is("the node", err, nil)
	l, err := lockcore.New([]*node.Node{n}, tenMinutes)
	s.is("the Locker", err, nil)
	k, err := l.TryAcquire(background, "job")
	s.is("the lock", err, nil)
	time.Sleep(2 * time.Second)

	loading := &loadingServer{lock: k, node: n, locker: l}
	s.nodes[0].restart(noData)
	s.nodes[0].intercept(func(peer *server.Peer, command string, _ ...string) bool {
		isRefused := !loading.hasLoaded.Load() && (command == "PING" || strings.HasPrefix(command, "EVAL"))
		if isRefused {
			loading.refusals.Add(1)
			peer.WriteError("LOADING Redis is loading the dataset in memory")
		}
		return isRefused
	})
	return loading
}

// Once the data is loaded, a new connection takes long, as from far away.
func TestAHolderConnectsWhileItsServerLoads(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		const seconds = 33
		var dials, dialTime atomic.Int64
		link := s.newClient().links[0]
		loading := restartAndLoad(s, func(ctx context.Context) (net.Conn, error) {
			dials.Add(1)
			select {
			case <-time.After(time.Duration(dialTime.Load())):
				return link.connect(ctx)
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		})
		defer loading.close()

		time.Sleep(seconds*time.Second + time.Millisecond)
		dialTime.Store(int64(time.Minute))
		loading.hasLoaded.Store(true)
		if dials.Load() > seconds || loading.refusals.Load() > 12*seconds {
			t.Errorf("the server has had %d connections and %d requests", dials.Load(), loading.refusals.Load())
		}
		time.Sleep(time.Second)
		if !s.nodes[0].redis.Exists(loading.lock.Key()) {
			t.Error("the holder has not put its lock back")
		}
	})
}

func TestAHolderFollowsItsAddressFromAServerThatLoads(t *testing.T) {
	t.Parallel()
	playRestarts(t, 2, nil, func(s *scene) {
		var target atomic.Int64
		links := s.newClient().links
		loading := restartAndLoad(s, func(ctx context.Context) (net.Conn, error) { return links[target.Load()].connect(ctx) })
		defer loading.close()

		time.Sleep(5 * time.Second)
		// With a single connection in the pool, a second request would open one to the new server by chance.
		var pings sync.WaitGroup
		for range 4 {
			pings.Go(func() { _ = loading.node.Client().Ping(background).Err() })
		}
		pings.Wait()
		target.Store(1)
		time.Sleep(5 * time.Second)
		if loading.lock.Valid() && !s.nodes[1].redis.Exists(loading.lock.Key()) {
			t.Error("the holder relies on a lock that the new server lacks")
		}
	})
}
