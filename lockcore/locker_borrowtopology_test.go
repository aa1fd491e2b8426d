package lockcore_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

func TestBorrowedFailoverClients(t *testing.T) {
	t.Parallel()
	set := labtest.StartSentinel(t)
	client := func(db int, replica bool) *redis.Client {
		return closedLater(t,
			redis.NewFailoverClient(&redis.FailoverOptions{MasterName: "mymaster", SentinelAddrs: []string{set.Sentinel}, DB: db, ReplicaOnly: replica}))
	}
	if _, err := borrowing(t, client(0, true)).TryAcquire(background, "job"); err == nil || !strings.Contains(err.Error(), "READONLY") {
		t.Errorf("on a replica: %v", err)
	}
	twins := borrowing(t, client(1, false), client(2, false))
	if _, err := twins.TryAcquire(background, "job"); err == nil || !strings.Contains(err.Error(), "is the same server as") {
		t.Errorf("one master twice: %v", err)
	}
	twins.Close()

	d := openOne(t, set.URL)
	// The crash would start a quarantine of 30 s.
	l, err := lockcore.FromClient(client(0, false), trusting, lockcore.WithTTL(time.Hour), lockcore.WithWait(labtest.Patience))
	must(t, err)
	defer l.Close()
	k := d.acquire(l, "job", lockcore.WithReplicas(1, time.Minute))
	if n, _ := k.Replicas(); n != 1 {
		t.Fatalf("%d replicas confirmed", n)
	}
	set.KillMaster(t)
	eventually(t, "a renewal on the new master", func() bool { return k.Extend(background) == nil })
	d.handOver(l, k)
}

// watchedCluster counts the scripts that the hooks of a cluster client and of its servers see.
func watchedCluster(t *testing.T, o *redis.ClusterOptions) (c *redis.ClusterClient, whole, servers *atomic.Int64) {
	c, whole, servers = closedLater(t, redis.NewClusterClient(o)), new(atomic.Int64), new(atomic.Int64)
	c.AddHook(countingScripts(whole))
	c.OnNewNode(func(c *redis.Client) { c.AddHook(countingScripts(servers)) })
	return c, whole, servers
}

func TestBorrowedCluster(t *testing.T) {
	t.Parallel()
	set := labtest.StartReplicatedCluster(t, 3)
	slot := node.Slot("lock:job")
	shard := slot * 3 / node.SlotCount
	primary := set.Lab.Nodes()[shard]
	c, whole, servers := watchedCluster(t, &redis.ClusterOptions{Addrs: []string{primary.Addr()}, RouteRandomly: true, ReadTimeout: -1})
	theirs, err := c.MasterForKey(background, "lock:job")
	if err != nil {
		t.Fatal(err)
	}
	hits := theirs.PoolStats().Hits
	d, l := openOne(t, set.URL), borrowing(t, c)
	k := d.acquire(l, "job", lockcore.WithWait(0))
	var late atomic.Int64
	c.AddHook(countingScripts(&late))
	if err := k.Extend(background); err != nil || whole.Load() != 2 || servers.Load() != 2 || late.Load() != 1 || theirs.PoolStats().Hits == hits {
		t.Errorf("%v; the hooks saw %d, %d and %d scripts; pool %+v", err, whole.Load(), servers.Load(), late.Load(), theirs.PoolStats())
	}
	d.handOver(l, k)
	for i := range 6 {
		d.handOver(l, d.acquire(l, fmt.Sprint("job", i)))
	}

	set.OpenSlot(t, slot, shard, (shard+1)%3)
	if err := d.acquire(l, "job").Release(background); err != nil {
		t.Errorf("in an open slot: %v", err)
	}
	set.CloseSlot(t, slot, shard)

	// The key has to outlast the reads below, which go to the dead primary at random.
	k = d.acquire(l, "job", lockcore.WithReplicas(1, time.Minute), lockcore.WithTTL(time.Hour))
	set.KillPrimary(t, primary)
	eventually(t, "a renewal by the program's client of the new primary", func() bool {
		servers.Store(0)
		return k.Extend(background) == nil && servers.Load() > 0
	})
	l.Close()
	eventually(t, "the client to go on working", func() bool {
		c.ReloadState(background) // its slot map may know only the dead primary, and a refused connection does not refresh it
		return c.Get(background, k.Key()).Val() == k.Token().String()
	})
}

func TestBorrowedClusterLogsInWithAnEmptyPassword(t *testing.T) {
	t.Parallel()
	addr := labtest.FreeAddr(t)
	labtest.StartServer(t, addr, "--cluster-enabled", "yes", "--requirepass", "pw")
	server := closedLater(t, redis.NewClient(&redis.Options{Addr: addr, Password: "pw"}))
	if err := errors.Join(
		server.ClusterAddSlotsRange(background, 0, node.SlotCount-1).Err(),
		server.ACLSetUser(background, "ann", "on", "nopass", "~*", "&*", "+@all").Err(),
	); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the cluster to be ready", func() bool {
		return strings.Contains(server.ClusterInfo(background).Val(), "cluster_state:ok")
	})
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{addr}, Username: "ann", AuthEmptyPassword: true})
	if _, err := borrowing(t, closedLater(t, c)).TryAcquire(background, "job"); err != nil {
		t.Error(err)
	}
}

// The server does not know its host, and go-redis would connect to this machine instead.
func TestBorrowedClusterOfOneServer(t *testing.T) {
	t.Parallel()
	addr := labtest.FreeAddr(t)
	labtest.StartServer(t, addr, "--cluster-enabled", "yes", "--requirepass", "pw")
	server := closedLater(t, redis.NewClient(&redis.Options{Addr: addr, Password: "pw"}))
	if err := server.ClusterAddSlotsRange(background, 0, node.SlotCount-1).Err(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the cluster to stand", func() bool { return strings.Contains(server.ClusterInfo(background).Val(), "cluster_state:ok") })
	var fromNewClient atomic.Int64
	c, whole, servers := watchedCluster(t, &redis.ClusterOptions{
		Addrs: []string{addr},
		NewClient: func(o *redis.Options) *redis.Client {
			c := redis.NewClient(o)
			c.AddHook(countingScripts(&fromNewClient))
			return c
		},
		CredentialsProvider: func() (string, string) { return "", "pw" },
		Dialer: func(ctx context.Context, network, to string) (net.Conn, error) {
			if to != addr {
				t.Errorf("a connection to %q", to)
				return nil, net.ErrClosed
			}
			return new(net.Dialer).DialContext(ctx, network, to)
		},
	})
	d, l := openOne(t, "redis+cluster://:pw@"+addr), borrowing(t, c)
	k := d.acquire(l, "job", lockcore.WithWait(0))
	if whole.Load() != 1 || servers.Load() != 1 || fromNewClient.Load() != 1 {
		t.Errorf("the hooks saw %d, %d and %d scripts", whole.Load(), servers.Load(), fromNewClient.Load())
	}
	d.handOver(l, k)

	closed := closedLater(t, redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{addr}, Password: "pw"}))
	_ = closed.Close()
	if _, err := borrowing(t, closed).TryAcquire(background, "job"); !errors.Is(err, redis.ErrClosed) {
		t.Errorf("with a closed client: %v", err)
	}
}
