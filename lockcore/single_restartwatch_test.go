package lockcore_test

import (
	"context"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore"
	"dlock/lockcore/node"
)

func (n *bubbleNode) setInfo(info string) {
	n.runMu.Lock()
	defer n.runMu.Unlock()
	n.info = info
}

// No connection breaks, and no renewal is due for minutes.
func hiddenRestartIsMissed(s *scene) bool {
	k := s.acquire("job", tenMinutes)
	time.Sleep(100 * time.Millisecond)
	s.nodes[0].forgetScripts()
	s.nodes[0].start(noData)
	time.Sleep(4 * time.Second)
	return s.carrying(k) == 0
}

func endedLockStaysTracked(s *scene) bool {
	l := s.process()
	k, err := l.Acquire(background, "job")
	s.is("the lock", err, nil)
	time.Sleep(2 * time.Second)
	if l.Tracked() != 1 {
		s.t.Error("a long hold is not tracked")
	}
	s.is("the release", k.Release(background), nil)
	time.Sleep(4 * time.Second)
	return l.Tracked() > 0
}

// The old primary follows the new one, but their histories part at different offsets.
func divergedPrimaryProves(s *scene) bool {
	const history = "master_replid:b\r\n"
	long := lockcore.WithTTL(20 * time.Second)
	s.acquire("other", long)
	old := s.nodes[0].save()
	k := s.acquire("job", long, unrenewed, lockcore.WithoutWait()) // a subscription would review without the proof
	s.nodes[0].setInfo("role:slave\r\nmaster_link_status:up\r\nsecond_repl_offset:50\r\n" + history)
	time.Sleep(3500 * time.Millisecond)
	s.nodes[0].replaceBy(old, promoted+history)
	time.Sleep(300 * time.Millisecond)
	return s.overlaps(k)
}

func brokenConnectionRenews(s *scene) bool {
	k := s.acquire("job", tenMinutes)
	time.Sleep(2 * time.Second)
	s.nodes[0].site.cutAll()
	time.Sleep(2 * time.Second)
	return k.Renewals() > 0
}

// On fake time, the renewals that are sent together have the same start.
func allAreRenewedAtOnce(s *scene) bool {
	l := s.process()
	for i := range lockcore.RenewalsAtOnce + 10 {
		_, err := l.Acquire(background, fmt.Sprint("job", i), tenMinutes)
		s.is("a lock", err, nil)
	}
	s.nodes[0].restart(s.nodes[0].save())
	time.Sleep(2 * time.Second)

	together := make(map[time.Time]int)
	for _, k := range l.Held() {
		together[k.ValidSince()]++
		if k.Renewals() == 0 {
			s.t.Errorf("%s was not renewed", k.Resource())
		}
	}
	return slices.Max(slices.Collect(maps.Values(together))) > lockcore.RenewalsAtOnce
}

const crowded = "connected_clients:16\r\nmaxclients:20\r\n"

func crowdedServerKeepsAllConnections(s *scene) bool {
	s.nodes[0].setInfo(crowded)
	s.acquire("job")
	time.Sleep(time.Second)
	return s.nodes[0].redis.CurrentConnectionCount() > 1
}

func TestConnectionsGiveWayOnlyWhileTheServerIsCrowded(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		server := s.nodes[0]
		k := s.acquire("job")
		for _, c := range []struct {
			info        string
			connections int
		}{
			{"connected_clients:15\r\nmaxclients:20\r\n", 3},
			{crowded, 1},
			{"connected_clients:9000\r\nmaxclients:10000\r\n", 3},
			{"connected_clients:9950\r\nmaxclients:10000\r\n", 1},
		} {
			server.setInfo(c.info)
			time.Sleep(40 * time.Second)
			got := server.redis.CurrentConnectionCount()
			if got != c.connections {
				t.Errorf("%q: %d connections, want %d", c.info, got, c.connections)
			}
		}

		time.AfterFunc(time.Second, func() { s.is("the release", k.Release(background), nil) })
		if !s.granted("job", 2*time.Second) {
			t.Error("a waiter without a subscription does not get the lock")
		}
	})
}

// Without INFO, only the rejected connection shows that the server is full.
func TestServersAtMaxclientsLetAHolderRenew(t *testing.T) {
	onOwnAndBorrowed(t, func(t *testing.T, open func(*redis.Options) *lockcore.Locker) {
		server, admin := startOneServer(t)
		must(t, admin.ACLSetUser(background, "app", strings.Fields("on >example ~* &* +@all -info")...).Err())
		k, err := open(&redis.Options{Addr: server.Addr(), Username: "app", Password: "example"}).Acquire(background, "job")
		must(t, err)
		awaitTracking(t, admin)

		must(t, admin.ConfigSet(background, "maxclients", "3").Err())
		pooled := regexp.MustCompile(`(?m)^id=(\d+) .* flags=N .* user=app `)
		for _, match := range pooled.FindAllStringSubmatch(admin.ClientList(background).Val(), -1) {
			must(t, admin.ClientKillByFilter(background, "id", match[1]).Err())
		}
		eventually(t, "a renewal", func() bool { return k.Extend(background) == nil })
	})
}

func idleLockerRedials(s *scene) bool {
	var dials atomic.Int64
	c := s.newClient()
	c.stop()
	c.nodes = nil
	c.open("redis://127.0.0.1:1", func(string) *link {
		dials.Add(1)
		return c.links[0]
	})
	var err error
	c.locker, err = lockcore.New(c.nodes, s.plan.mutation, tenMinutes)
	s.is("the Locker", err, nil)
	s.is("its lock", c.locker.Do(background, "job", noWork), nil)
	time.Sleep(time.Second)

	s.nodes[0].site.crash()
	defer s.nodes[0].site.recover()
	time.Sleep(time.Minute)
	return dials.Load() > 2*60
}

// Dials get no reply during the outage, which ends long before a dial's timeout.
func droppedDialLetsANewClientIn(s *scene) bool {
	var isDropping atomic.Bool
	n, err := node.Open("redis://127.0.0.1:1", node.Options{Timeout: time.Second, DialTimeout: time.Second, Dialer: s.droppingDialer(&isDropping)})
	s.is("the node", err, nil)
	defer n.Close()
	l, err := lockcore.New([]*node.Node{n}, s.plan.mutation, tenMinutes)
	s.is("the Locker", err, nil)
	defer l.Close()
	k, err := l.TryAcquire(background, "job")
	s.is("the lock", err, nil)
	time.Sleep(2 * time.Second)

	isDropping.Store(true)
	s.nodes[0].restart(noData)
	s.nodes[0].addUptime(time.Minute) // so that a new client pauses only briefly
	time.Sleep(1500 * time.Millisecond)
	isDropping.Store(false)
	return s.grantedTo(s.process(), "job", lockcore.WithWait(time.Second)) && k.Valid()
}

func (s *scene) droppingDialer(isDropping *atomic.Bool) func(context.Context, string, string) (net.Conn, error) {
	link := s.newClient().links[0]
	return func(ctx context.Context, _, _ string) (net.Conn, error) {
		if isDropping.Load() {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		return link.connect(ctx)
	}
}
