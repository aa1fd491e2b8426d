package lockcore_test

import (
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// onOwnAndBorrowed runs a test with each way to reach a server.
func onOwnAndBorrowed(t *testing.T, test func(t *testing.T, open func(o *redis.Options) *lockcore.Locker)) {
	t.Parallel()
	for name, borrowed := range map[string]bool{"own": false, "borrowed": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, func(o *redis.Options) *lockcore.Locker {
				var n *node.Node
				var err error
				if borrowed {
					client := redis.NewClient(o)
					t.Cleanup(func() { _ = client.Close() })
					n, err = node.FromClient(client, node.ClientOptions{Timeout: stallTimeout, DialTimeout: stallTimeout})
				} else {
					n, err = node.Open("redis://"+o.Addr, node.Options{
						Timeout: stallTimeout, DialTimeout: stallTimeout, Username: o.Username, Password: o.Password, Dialer: o.Dialer,
					})
				}
				must(t, err)
				t.Cleanup(func() { _ = n.Close() })
				return (&deployment{t: t, nodes: []*node.Node{n}}).stallProofLocker()
			})
		})
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startOneServer(t *testing.T) (*lab.Node, *redis.Client) {
	server := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process}).Nodes()[0]
	return server, labtest.Client(t, server)
}

// isQuarantined makes attempts until the review has decided.
func isQuarantined(t *testing.T, l *lockcore.Locker) (quarantined bool) {
	t.Helper()
	eventually(t, "a grant or a quarantine", func() bool {
		err := l.Do(background, "next", noWork, lockcore.WithWait(0))
		q, ok := errors.AsType[*lockcore.QuarantineError](err)
		quarantined = ok && q.Left > time.Second
		return err == nil || quarantined
	})
	return quarantined
}

// awaitTracking returns once a connection tracks a key, which is also after the watch has connected.
func awaitTracking(t *testing.T, server *redis.Client) {
	t.Helper()
	eventually(t, "a tracked key", func() bool {
		return strings.Contains(server.Info(background, "stats").Val(), "tracking_total_keys:1")
	})
}

func TestServersAreQuarantinedAloneAfterARestart(t *testing.T) {
	onOwnAndBorrowed(t, func(t *testing.T, open func(*redis.Options) *lockcore.Locker) {
		for _, wipe := range []bool{false, true} {
			server, admin := startOneServer(t)
			l := open(&redis.Options{Addr: server.Addr()})
			k, err := l.Acquire(background, "job")
			must(t, err)
			must(t, server.Restart(background, wipe))
			eventually(t, "the holder's entry", func() bool { return admin.Get(background, k.Key()).Val() == k.Token().String() })
			if !isQuarantined(t, open(&redis.Options{Addr: server.Addr()})) {
				t.Errorf("wiped: %v; the server grants locks", wipe)
			}
			must(t, k.Release(background))
		}
	})
}

// The replica may have been promoted, and would then grant the lock after its own quarantine.
func TestServersTakeNoEntryBackUntilTheirReplicaReturns(t *testing.T) {
	t.Run("with a watchdog", func(t *testing.T) { takeNoEntryBackUntilTheReplicaReturns(t) })
	t.Run("without", func(t *testing.T) { takeNoEntryBackUntilTheReplicaReturns(t, lockcore.WithWatchdog(false)) })
}

func takeNoEntryBackUntilTheReplicaReturns(t *testing.T, options ...lockcore.Option) {
	onOwnAndBorrowed(t, func(t *testing.T, open func(*redis.Options) *lockcore.Locker) {
		servers := labtest.Start(t, lab.Config{Nodes: 2, Kind: lab.Process}).Nodes()
		primary, replica := labtest.Client(t, servers[0]), labtest.Client(t, servers[1])
		host, port, _ := net.SplitHostPort(servers[0].Addr())
		must(t, replica.Do(background, "replicaof", host, port).Err())
		eventually(t, "the replica", func() bool {
			return strings.Contains(primary.Info(background, "replication").Val(), "connected_slaves:1")
		})
		l := open(&redis.Options{Addr: servers[0].Addr()})
		k, err := l.Acquire(background, "job", append([]lockcore.Option{lockcore.WithTTL(time.Minute)}, options...)...)
		must(t, err)
		eventually(t, "that the Locker sees the replica", l.HasSeenReplicas)

		must(t, replica.Do(background, "replicaof", "no", "one").Err())
		must(t, servers[0].Restart(background, true))
		eventually(t, "a refused renewal", func() bool {
			err := k.Extend(background)
			if err == nil {
				t.Fatal("the lock was renewed on a primary that has been replaced")
			}
			return strings.Contains(err.Error(), "no replica follows")
		})

		must(t, replica.Do(background, "replicaof", host, port).Err())
		eventually(t, "a renewal", func() bool { return k.Extend(background) == nil })
		must(t, k.Release(background))
	})
}

func TestServersPayOnlyForAFailoverThatLosesWrites(t *testing.T) {
	onOwnAndBorrowed(t, func(t *testing.T, open func(*redis.Options) *lockcore.Locker) {
		for _, lossy := range []bool{false, true} {
			e := labtest.StartEndpoint(t)
			l := open(&redis.Options{Addr: e.Old.Options().Addr, Dialer: e.Dial})
			k, err := l.Acquire(background, "job")
			must(t, err)
			awaitTracking(t, e.Old)

			if lossy {
				must(t, e.New.Do(background, "replicaof", "no", "one").Err())
				k, err = l.Acquire(background, "lost")
				must(t, err)
				host, port, _ := net.SplitHostPort(e.New.Options().Addr)
				must(t, e.Old.Do(background, "replicaof", host, port).Err())
				eventually(t, "the old primary follows", func() bool {
					return strings.Contains(e.Old.Info(background, "replication").Val(), "master_link_status:up")
				})
			} else {
				e.SwapRoles(t)
			}
			e.MoveAddress()

			if got := isQuarantined(t, l); got != lossy {
				t.Errorf("lossy: %v, quarantined: %v", lossy, got)
			}
			eventually(t, "a renewal", func() bool { return k.Extend(background) == nil })
			must(t, k.Release(background))
		}
	})
}

// A new process has no connection to the old primary. Only the sentinels' word takes its login there.
func TestServersProveAFailoverOnlyAtAnAddressOfTheSentinels(t *testing.T) {
	t.Parallel()
	for _, sentinel := range []bool{true, false} {
		p := startReplicatedPair(t, failoverSetup{sentinel: sentinel})
		newProcess := func() *lockcore.Locker {
			n, err := node.Open(p.url, node.Options{Timeout: stallTimeout, DialTimeout: stallTimeout, Dialer: p.dial})
			must(t, err)
			t.Cleanup(func() { _ = n.Close() })
			return (&deployment{t: t, nodes: []*node.Node{n}}).stallProofLocker(unrenewed)
		}
		must(t, newProcess().Do(background, "job", noWork))
		run := node.InfoField(p.primary().Info(background, "server").Val(), "run_id")
		p.swapRoles("lock:job", 0)
		p.redirect()
		eventually(t, "the sentinel knows the old primary", func() bool {
			return !sentinel || strings.Contains(p.sentinelAdmin.Do(background, "sentinel", "replicas", "mymaster").String(), run)
		})
		if got := isQuarantined(t, newProcess()); got == sentinel {
			t.Errorf("with a sentinel: %v, quarantined: %v", sentinel, got)
		}
	}
}

func TestServersGrantNothingAsWritableReplicas(t *testing.T) {
	onOwnAndBorrowed(t, func(t *testing.T, open func(*redis.Options) *lockcore.Locker) {
		e := labtest.StartEndpoint(t)
		for _, server := range []*redis.Client{e.Old, e.New} {
			must(t, server.ConfigSet(background, "replica-read-only", "no").Err())
		}
		isRefused := func(l *lockcore.Locker) bool {
			few, ok := errors.AsType[*lockcore.NoQuorumError](l.Do(background, "job", noWork, lockcore.WithWait(0)))
			return ok && node.Classify(few.Nodes[0].Err) == node.Replica
		}
		if !isRefused(open(&redis.Options{Addr: e.New.Options().Addr})) {
			t.Error("a new client uses the replica")
		}

		running := open(&redis.Options{Addr: e.Old.Options().Addr})
		must(t, running.Do(background, "job", noWork))
		e.SwapRoles(t)
		eventually(t, "a running client leaves the replica", func() bool { return isRefused(running) })
	})
}

func TestServersGiveNoVoteAsWritableReplicas(t *testing.T) {
	t.Parallel()
	replica, admin := startOneServer(t)
	primary, primaryAdmin := startOneServer(t)
	host, port, _ := net.SplitHostPort(primary.Addr())
	must(t, admin.ConfigSet(background, "replica-read-only", "no").Err())
	must(t, admin.Do(background, "replicaof", host, port).Err())

	for _, borrowed := range []bool{false, true} {
		for _, durable := range []lockcore.Option{nil, lockcore.WithDurable()} {
			opts := []lockcore.Option{durable, lockcore.WithNodeTimeout(stallTimeout), lockcore.WithTTL(time.Hour)}
			var l *lockcore.Locker
			var err error
			if borrowed {
				l, err = lockcore.FromClients([]*redis.Client{admin, primaryAdmin}, opts...)
			} else {
				l, err = lockcore.Open([]string{"redis://" + replica.Addr(), "redis://" + primary.Addr()}, opts...)
			}
			must(t, err)
			err = l.Do(background, "job", noWork, lockcore.WithWait(0))
			if few, ok := errors.AsType[*lockcore.NoQuorumError](err); !ok || few.Nodes[0].Node != "n1" {
				t.Errorf("borrowed: %v, durable: %v: got %v", borrowed, durable != nil, err)
			}
			must(t, l.Close())
		}
	}
}

func TestServersGrantLocksWithoutTheQuarantinesPermissions(t *testing.T) {
	onOwnAndBorrowed(t, func(t *testing.T, open func(*redis.Options) *lockcore.Locker) {
		for _, c := range []struct{ rules, value, unprotected string }{
			{rules: "~*"},
			{rules: "~* -client"},
			{rules: "~* -info", unprotected: "INFO"},
			{rules: "~lock:job ~lock:*:{lock:job}", unprotected: singleMarker},
			{rules: "~*", value: "data", unprotected: singleMarker},
		} {
			server, admin := startOneServer(t)
			must(t, admin.ACLSetUser(background, "app", strings.Fields("on >example &* +@all "+c.rules)...).Err())
			if c.value != "" {
				must(t, admin.Set(background, singleMarker, c.value, 0).Err())
			}
			newProcess := func() *lockcore.Locker {
				return open(&redis.Options{Addr: server.Addr(), Username: "app", Password: "example"})
			}

			l := newProcess()
			k, err := l.TryAcquire(background, "job")
			must(t, err)
			_, err = newProcess().Attach(background, "job", k.Token(), k.Fence(), unrenewed)
			must(t, err)
			must(t, newProcess().ReleaseToken(background, "job", k.Token()))

			got := strings.Join(l.Unprotected(), "; ")
			if (got == "") != (c.unprotected == "") || !strings.Contains(got, c.unprotected) {
				t.Errorf("%+v: unprotected is %q", c, got)
			}
			if c.value != "" && admin.Get(background, singleMarker).Val() != c.value {
				t.Error("the value under the marker's key was replaced")
			}
		}
	})
}

// Many managed services are a cluster behind one address.
func TestServersWithSlotsStayUnprotectedOnANewConnection(t *testing.T) {
	onOwnAndBorrowed(t, func(t *testing.T, open func(*redis.Options) *lockcore.Locker) {
		addr := labtest.FreeAddr(t)
		labtest.StartServer(t, addr, "--cluster-enabled", "yes")
		admin := closedLater(t, redis.NewClient(&redis.Options{Addr: addr}))
		must(t, admin.ClusterAddSlotsRange(background, 0, node.SlotCount-1).Err())
		eventually(t, "the cluster to be ready", func() bool {
			return strings.Contains(admin.ClusterInfo(background).Val(), "cluster_state:ok")
		})

		l := open(&redis.Options{Addr: addr})
		must(t, l.Do(background, "job", noWork, lockcore.WithoutWait()))
		must(t, admin.ClientKillByFilter(background, "type", "normal").Err())
		l.Check(background) // connects without naming a lock
		if len(l.Unprotected()) == 0 {
			t.Error("the server counts as protected")
		}
	})
}

// No renewal is due for three minutes.
func TestServersTellAHolderThatItsKeyIsGone(t *testing.T) {
	onOwnAndBorrowed(t, func(t *testing.T, open func(*redis.Options) *lockcore.Locker) {
		for _, commands := range [][][]any{
			{{"config", "set", "maxmemory-policy", "volatile-ttl"}, {"config", "set", "maxmemory", 1}, {"ping"}, {"config", "set", "maxmemory", 0}},
			{{"set", "lock:job", "another client"}},
			{{"flushall"}},
		} {
			server, admin := startOneServer(t)
			k, err := open(&redis.Options{Addr: server.Addr()}).Acquire(background, "job")
			must(t, err)
			awaitTracking(t, admin)
			must(t, k.Extend(background)) // which ends the tracking of the key
			awaitTracking(t, admin)

			for _, command := range commands {
				must(t, admin.Do(background, command...).Err())
			}
			ended(t, "the loss", k.Done())
			if !errors.Is(k.Err(), lockcore.ErrLost) {
				t.Errorf("%v: %v", commands, k.Err())
			}
		}
	})
}
