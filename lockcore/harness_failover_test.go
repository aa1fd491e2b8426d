package lockcore_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
)

// failoverSetup says how clients reach a replicatedPair, and how they lock.
type failoverSetup struct {
	sentinel bool
	borrowed bool
	durable  bool
}

// onEachFailoverSetup runs the setups in parallel, since they mostly wait for their servers.
func onEachFailoverSetup(t *testing.T, test func(t *testing.T, p *replicatedPair)) {
	for name, setup := range map[string]failoverSetup{
		"one address, own":               {},
		"one address, borrowed, durable": {borrowed: true, durable: true},
		"sentinel, own, durable":         {sentinel: true, durable: true},
		"sentinel, borrowed":             {sentinel: true, borrowed: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, startReplicatedPair(t, setup))
		})
	}
}

// replicatedPair is a primary and its replica, which swap roles without losing a write.
// Only FAILOVER changes a role, and it demotes before it promotes, so there are never two primaries.
type replicatedPair struct {
	failoverSetup
	t       *testing.T
	url     string
	servers []*redis.Client
	addrs   []string     // all that a client may dial; the first is that of the URL
	epoch   atomic.Int64 // counts the failovers

	sentinelAdmin *redis.Client
	leaderAddr    string // of the sentinel that announce imitates
}

func startReplicatedPair(t *testing.T, setup failoverSetup) *replicatedPair {
	p := &replicatedPair{failoverSetup: setup, t: t}
	if setup.sentinel {
		p.startUnderSentinel()
	} else {
		p.startBehindOneAddress()
	}

	// No failover is in progress, so this only tests for the command.
	err := p.primary().Do(background, "failover", "abort").Err()
	if redis.HasErrorPrefix(err, "unknown command") {
		t.Skip("FAILOVER requires Redis 6.2")
	}
	// On a slow machine, a sentinel would undo a swap that it has not been told of yet.
	for _, server := range p.servers {
		p.must(server.ACLSetUser(background, "default", "-slaveof", "-replicaof").Err())
	}
	p.awaitReplication(p.primary(), "state=online")
	return p
}

func (p *replicatedPair) startBehindOneAddress() {
	e := labtest.StartEndpoint(p.t)
	p.url = e.URL
	p.servers = []*redis.Client{e.Old, e.New}
	p.addrs = []string{e.Old.Options().Addr}
}

func (p *replicatedPair) startUnderSentinel() {
	set := labtest.StartSentinel(p.t)
	p.url = set.URL
	p.sentinelAdmin = labtest.ClientAt(p.t, set.Sentinel)
	p.leaderAddr = labtest.FreeAddr(p.t)
	p.addrs = []string{set.Sentinel, p.leaderAddr}
	for _, n := range set.Lab.Nodes() {
		p.servers = append(p.servers, labtest.Client(p.t, n))
		p.addrs = append(p.addrs, n.Addr())
	}
}

func (p *replicatedPair) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *replicatedPair) primary() *redis.Client { return p.servers[p.epoch.Load()%2] }
func (p *replicatedPair) replica() *redis.Client { return p.servers[1-p.epoch.Load()%2] }

// dial replaces that of labtest.Endpoint, whose address moves only once.
func (p *replicatedPair) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	if !p.sentinel {
		addr = p.primary().Options().Addr
	}
	return new(net.Dialer).DialContext(ctx, network, addr)
}

// applicationClient has the defaults of go-redis, as most borrowed clients do.
func (p *replicatedPair) applicationClient() *redis.Client {
	if !p.sentinel {
		return redis.NewClient(&redis.Options{Addr: p.addrs[0], Dialer: p.dial})
	}
	return redis.NewFailoverClient(&redis.FailoverOptions{
		MasterName:    "mymaster",
		SentinelAddrs: []string{p.addrs[0]},
		Dialer:        p.dial,
	})
}

// swapRoles runs FAILOVER while at least this many waiters are queued for key.
// Until redirect is called, the address, the sentinel and p.primary still lead to the old primary.
func (p *replicatedPair) swapRoles(key string, waiters int64) {
	p.t.Helper()
	eventually(p.t, "a failover with queued waiters", func() bool { return p.beginFailover(key, waiters) })
	p.awaitReplication(p.primary(), "master_link_status:up")
	p.awaitReplication(p.replica(), "state=online")
}

// redirect leads new connections to the new primary, and closes none of the old ones.
func (p *replicatedPair) redirect() {
	p.t.Helper()
	p.epoch.Add(1)
	if p.sentinel {
		p.announce()
	}
}

// beginFailover uses a transaction, so that the waiters are still queued when FAILOVER stops all writes.
func (p *replicatedPair) beginFailover(key string, waiters int64) bool {
	p.t.Helper()
	err := p.primary().Watch(background, func(tx *redis.Tx) error {
		queued, err := tx.ZCard(background, queueKey(key)).Result()
		if err != nil {
			return err
		}
		if queued < waiters {
			return redis.TxFailedErr
		}
		pipe := tx.TxPipeline()
		pipe.Do(background, "failover")
		_, err = pipe.Exec(background)
		return err
	}, queueKey(key))
	if errors.Is(err, redis.TxFailedErr) {
		return false
	}
	p.must(err)
	return true
}

func (p *replicatedPair) awaitReplication(server *redis.Client, text string) {
	p.t.Helper()
	eventually(p.t, text, func() bool { return strings.Contains(server.Info(background, "replication").Val(), text) })
}

// announce sends the hello message with which the leader of a failover informs the other sentinels.
// The sentinel then publishes +switch-master to its clients.
// SENTINEL FAILOVER would depend on timeouts, and waits for 30 s after each stall of the machine (TILT mode).
func (p *replicatedPair) announce() {
	p.t.Helper()
	leader := strings.ReplaceAll(p.leaderAddr, ":", ",")
	leaderID := strings.Repeat("a", 40)
	primary := strings.ReplaceAll(p.primary().Options().Addr, ":", ",")
	epoch := p.epoch.Load()
	hello := fmt.Sprintf("%s,%s,%d,mymaster,%s,%d", leader, leaderID, epoch, primary, epoch)
	p.must(p.sentinelAdmin.Publish(background, "__sentinel__:hello", hello).Err())

	named, err := p.sentinelAdmin.Do(background, "sentinel", "get-master-addr-by-name", "mymaster").StringSlice()
	p.must(err)
	if strings.Join(named, ",") != primary {
		p.t.Fatalf("the sentinel names %v as the primary, want %s", named, primary)
	}
}
