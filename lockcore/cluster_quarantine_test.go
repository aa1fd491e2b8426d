package lockcore_test

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2/server"
	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// clusterProcess starts a client that takes the only node for a cluster.
func (s *scene) clusterProcess(opts ...lockcore.Option) *lockcore.Locker {
	s.nodes[0].intercept(func(peer *server.Peer, command string, _ ...string) bool {
		if command == "CLUSTER" {
			peer.WriteRaw("*1\r\n*3\r\n:0\r\n:16383\r\n*3\r\n$9\r\n127.0.0.1\r\n:1\r\n$2\r\nid\r\n")
		}
		return command == "CLUSTER"
	})
	c := s.newClient()
	c.stop()
	c.nodes = nil
	c.open("redis+cluster://127.0.0.1:1", func(string) *link { return c.links[0] })
	var err error
	c.locker, err = lockcore.New(c.nodes, append(opts, s.plan.mutation)...)
	s.is("the Locker", err, nil)
	return c.locker
}

// The second client was running before the restart, and had found the primary old enough.
func restartedPrimaryGrants(s *scene) bool {
	time.Sleep(time.Minute)
	old := s.nodes[0].save()
	second := s.clusterProcess(lockcore.WithoutWait())
	s.is("another lock", second.Do(background, "other", noWork), nil)
	first, err := s.clusterProcess().TryAcquire(background, "job", lockcore.WithTTL(30*time.Second), unrenewed)
	s.is("the first lock", err, nil)
	s.nodes[0].restart(old)
	return s.grantedTo(second, "job", lockcore.WithWait(time.Minute)) && first.Valid()
}

func TestWhatAClusterCosts(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		uptime   time.Duration
		resource string
		option   lockcore.Option
		want     time.Duration
	}{
		"new":              {want: 31 * time.Second},
		"new, no wait":     {option: lockcore.WithoutWait(), want: 31 * time.Second},
		"new, trusted":     {option: trusting},
		"new, a test lock": {resource: lockcore.ProbeResource},
		"a little older":   {uptime: 20 * time.Second, want: 11 * time.Second},
		"old":              {uptime: 31 * time.Second},
	} {
		playRestarts(t, 1, nil, func(s *scene) {
			s.nodes[0].restart(noData)
			time.Sleep(c.uptime)
			if c.resource == "" {
				c.resource = "job"
			}
			began := time.Now()
			s.is(name, s.clusterProcess(c.option).Do(background, c.resource, noWork), nil)
			got := time.Since(began)
			if got < c.want || got > c.want+1500*time.Millisecond {
				t.Errorf("%s: the lock took %v, want %v", name, got, c.want)
			}
		})
	}
}

func TestServersOfANewClusterGrantNothing(t *testing.T) {
	t.Parallel()
	d := labtest.StartCluster(t, 2)
	primary := d.Lab.Nodes()[0]
	opts := []lockcore.Option{tenMinutes, lockcore.WithNodeTimeout(stallTimeout)}
	own, err := lockcore.Open([]string{d.URL}, opts...)
	must(t, err)
	client := closedLater(t, redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{primary.Addr()}}))
	borrowed, err := lockcore.FromClient(client, opts...)
	must(t, err)

	defer own.Close()
	defer borrowed.Close()

	check := func(name string, l *lockcore.Locker) {
		err := l.Do(background, "job", noWork, lockcore.WithWait(0))
		info := labtest.Client(t, primary).Info(background, "server").Val()
		uptime, _ := strconv.Atoi(node.InfoField(info, "uptime_in_seconds"))
		if uptime >= 25 {
			t.Skip("the cluster took too long to start")
		}

		q, ok := errors.AsType[*lockcore.QuarantineError](err)
		if !ok || !q.JustStarted || !strings.Contains(err.Error(), "has just started") {
			t.Errorf("%s: got %v", name, err)
		}
	}
	check("own", own)
	check("borrowed", borrowed)
	slot := node.Slot("lock:job")
	owner := slot * 2 / node.SlotCount
	d.OpenSlot(t, slot, owner, 1-owner)
	check("in an open slot", own)
}
