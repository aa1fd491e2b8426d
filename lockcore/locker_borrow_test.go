package lockcore_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
	"dlock/lockcore/testdata/seedtest"
)

// programHook is a hook of the program, for commands and pipelines alike.
type programHook func(cmds []redis.Cmder, send func() error) error

func (programHook) DialHook(next redis.DialHook) redis.DialHook { return next }

func (h programHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		return h([]redis.Cmder{cmd}, func() error { return next(ctx, cmd) })
	}
}

func (h programHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		return h(cmds, func() error { return next(ctx, cmds) })
	}
}

// countingScripts counts the scripts on the lock "job".
func countingScripts(n *atomic.Int64) programHook {
	return func(cmds []redis.Cmder, send func() error) error {
		for _, cmd := range cmds {
			if cmd.Name() == "evalsha" && cmd.Args()[3] == "lock:job" {
				n.Add(1)
			}
		}
		return send()
	}
}

func closedLater[C redis.UniversalClient](t *testing.T, c C) C {
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func borrowing[C redis.UniversalClient](t *testing.T, clients ...C) *lockcore.Locker {
	t.Helper()
	opts := []lockcore.Option{lockcore.WithTTL(time.Hour), lockcore.WithNodeTimeout(10 * time.Second), lockcore.WithWait(labtest.Patience)}
	if _, isCluster := any(clients[0]).(*redis.ClusterClient); isCluster {
		opts = append(opts, onNew(node.Cluster))
	}
	l, err := lockcore.FromClients(clients, opts...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

// programClients makes a client with these options for each node.
func (d *deployment) programClients(t *testing.T, o redis.Options) (clients []*redis.Client) {
	for _, n := range d.lab.Nodes() {
		o.Addr = n.Addr()
		clients = append(clients, closedLater(t, redis.NewClient(&o)))
	}
	return clients
}

// handOver has a waiter queue for the lock, get it and release it.
func (d *deployment) handOver(l *lockcore.Locker, k *lockcore.Lock) {
	d.t.Helper()
	got := make(chan error, 1)
	go func() { got <- l.Do(background, k.Resource(), func(context.Context, int64) error { return nil }) }()
	eventually(d.t, "the waiter to be queued", func() bool { return d.waiting(0, k.Key()) == 1 })
	if err := errors.Join(k.Release(background), <-got); err != nil {
		d.t.Error(err)
	}
}

func TestBorrowedClientIsUsedAndLeftAlone(t *testing.T) {
	t.Parallel()
	addr := deploy(t, lab.Process, 1).lab.Nodes()[0].Addr()
	ca := labtest.NewAuthority(t)
	cert, err := tls.X509KeyPair(ca.Issue(t, "127.0.0.1", time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	front := labtest.TLSFront(t, &tls.Config{Certificates: []tls.Certificate{cert}}, addr)
	for name, o := range map[string]*redis.Options{
		"RESP2":     {Addr: addr, Protocol: 2},
		"RESP3":     {Addr: addr, Protocol: 3},
		"database":  {Addr: addr, DB: 5},
		"pool of 1": {Addr: addr, PoolSize: 1, MaxActiveConns: 1, PipelinePoolSize: -1},
		"TLS":       {Addr: front, TLSConfig: &tls.Config{RootCAs: ca.Pool()}},
		"cache":     {Addr: addr, ClientSideCacheConfig: &redis.ClientSideCacheConfig{MaxEntries: 10}},
	} {
		t.Run(name, func(t *testing.T) {
			d := openOne(t, fmt.Sprint("redis://", addr, "/", o.DB))
			must(t, d.locker().Do(background, "first", noWork, lockcore.WithoutWait())) // a new server needs further scripts
			c := closedLater(t, redis.NewClient(o))
			var early, late atomic.Int64
			c.AddHook(countingScripts(&early))
			id, before := c.ClientID(background).Val(), fmt.Sprintf("%+v", c.Options())
			l := borrowing(t, c)
			c.AddHook(countingScripts(&late))
			k := d.acquire(l, "job", lockcore.WithWait(0))
			if early.Load() != 1 || late.Load() != 1 {
				t.Errorf("the hooks saw %d and %d scripts", early.Load(), late.Load())
			}
			// A cache looks at idle connections, so a second one may be made.
			if info := d.nodes[0].Client().Do(background, "CLIENT", "LIST", "ID", id).String(); name != "cache" && !strings.Contains(info, "cmd=eval") {
				t.Errorf("the program's connection was not used: %s", info)
			}
			if got := c.Get(background, k.Key()).Val(); got != k.Token().String() {
				t.Errorf("stored %q", got)
			}
			d.handOver(l, k)
			l.Close()
			eventually(t, "the client to see the release", func() bool { return c.Get(background, k.Key()).Err() == redis.Nil })
			eventually(t, "the subscription to end", func() bool { return len(c.PubSubChannels(background, "*").Val()) == 0 })
			if after := fmt.Sprintf("%+v", c.Options()); after != before {
				t.Errorf("options were\n%s\nand are\n%s", before, after)
			}
		})
	}
}

func TestBorrowedClientsThatAreRefused(t *testing.T) {
	addr := labtest.FreeAddr(t)
	plain := closedLater(t, redis.NewClient(&redis.Options{Addr: addr}))
	sentinels := &redis.FailoverOptions{MasterName: "m", SentinelAddrs: []string{addr}}
	failover := closedLater(t, redis.NewFailoverClient(sentinels))
	for want, clients := range map[string][]redis.UniversalClient{
		"no node":               {},
		"1: the client is nil":  {nil},
		"2: the client is nil":  {plain, (*redis.Client)(nil)},
		"is nil":                {(*redis.ClusterClient)(nil)},
		"redis.Ring":            {closedLater(t, redis.NewRing(&redis.RingOptions{}))},
		"pass the underlying":   {struct{ *redis.Client }{plain}},
		"no deadlines":          {closedLater(t, redis.NewClient(&redis.Options{Addr: addr, ReadTimeout: -2}))},
		"ClusterSlots":          {closedLater(t, redis.NewFailoverClusterClient(sentinels))},
		"no address":            {closedLater(t, redis.NewClusterClient(&redis.ClusterOptions{}))},
		"cannot be combined":    {failover, closedLater(t, redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{addr}}))},
		"same server, " + addr:  {plain, closedLater(t, redis.NewClient(&redis.Options{Addr: addr, DB: 1}))},
		"same server, failover": {failover, failover},
	} {
		if _, err := lockcore.FromClients(clients); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}

func TestBorrowedClientRetriesOnlyForTheProgram(t *testing.T) {
	var arrived atomic.Int64
	addr := labtest.Answering(t, func(words []string) (string, bool) {
		if strings.EqualFold(words[0], "incr") {
			arrived.Add(1)
			return "", false
		}
		return "-ERR unknown command\r\n", true
	})
	c := closedLater(t, redis.NewClient(&redis.Options{Addr: addr, MaxRetries: 2}))
	c.AddHook(programHook(func(cmds []redis.Cmder, send func() error) error {
		if cmds[0].Name() == "incr" {
			_ = send()
		}
		return send()
	}))
	n, err := node.FromClient(c, node.ClientOptions{Timeout: time.Minute, DialTimeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	for client, want := range map[redis.UniversalClient]int64{n.Client(): 2, c: 12} {
		client.Incr(background, "k")
		_, _ = client.Pipelined(background, func(p redis.Pipeliner) error { return p.Incr(background, "k").Err() })
		if got := arrived.Swap(0); got != want {
			t.Errorf("a command and a pipeline arrived %d times, want %d", got, want)
		}
	}
	n.Close()
	if err := n.Ping(background); !errors.Is(err, redis.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}

func TestBorrowedClientRunsEachHookOnce(t *testing.T) {
	t.Parallel()
	d := deploy(t, lab.Process, 1)
	c := d.programClients(t, redis.Options{PipelinePoolSize: -1})[0]
	var seen []string
	recording := func(hook string) programHook {
		return func(cmds []redis.Cmder, send func() error) error {
			for _, cmd := range cmds {
				if cmd.Name() == "hello" || cmd.Name() == "incr" {
					seen = append(seen, hook+" "+cmd.Name())
				}
			}
			return send()
		}
	}
	expect := func(what, want string, err error) {
		t.Helper()
		if got := strings.Join(seen, ", "); got != want || err != nil {
			t.Errorf("%s: the hooks saw %q, want %q; error %v", what, got, want, err)
		}
		seen = nil
	}
	c.AddHook(recording("early"))
	n, err := node.FromClient(c, node.ClientOptions{Timeout: time.Minute, DialTimeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	c.AddHook(recording("late"))
	n.Client().AddHook(recording("node"))
	const setup, command = "early hello, late hello, node hello", "early incr, late incr, node incr"

	expect("a command", command+", "+setup, n.Client().Incr(background, "k").Err())
	var count *redis.IntCmd
	incr := func(p redis.Pipeliner) error {
		count = p.Incr(background, "k")
		return nil
	}
	_, err = n.Client().Pipelined(background, incr)
	expect("a pipeline", command, err)
	_, err = n.Client().TxPipelined(background, incr)
	expect("a transaction", command, err)
	err = n.Client().Watch(background, func(tx *redis.Tx) error {
		_, err := tx.TxPipelined(background, incr)
		return err
	}, "k")
	expect("a watched transaction", command, err)
	if count.Val() != 4 {
		t.Errorf("four increments gave %d", count.Val())
	}

	sub := n.Client().Subscribe(background, "channel")
	defer sub.Close()
	_, err = sub.Receive(background)
	expect("a subscription", setup, err)
}

// The program's client would wait for ever in each case.
func TestBorrowedClientThatHangs(t *testing.T) {
	t.Parallel()
	for _, what := range []string{"server", "dialer", "pool"} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			d := deploy(t, lab.Process, 1)
			var stuck atomic.Bool
			c := d.programClients(t, redis.Options{
				ReadTimeout: -1, PoolTimeout: time.Hour, PoolSize: 1, PipelinePoolSize: -1,
				Dialer: func(_ context.Context, network, addr string) (net.Conn, error) {
					if stuck.Load() {
						<-t.Context().Done()
					}
					return net.Dial(network, addr)
				},
			})[0]
			l, err := lockcore.FromClient(c, lockcore.WithTTL(time.Second), lockcore.WithWait(0))
			if err != nil {
				t.Fatal(err)
			}
			var k *lockcore.Lock
			eventually(t, "a lock", func() bool { k, err = l.TryAcquire(background, "job"); return err == nil })
			switch what {
			case "server":
				d.pause(0)
			case "dialer":
				stuck.Store(true)
				d.kill(0)
			case "pool":
				only := c.Conn()
				defer only.Close()
				only.Ping(background)
			}
			done := make(chan struct{})
			go func() {
				defer close(done)
				_, err = l.Acquire(background, "other", lockcore.WithWait(time.Millisecond))
				<-k.Context().Done()
				l.Close()
			}()
			ended(t, "a refusal, the loss and Close", done)
			if !errors.Is(err, lockcore.ErrNoQuorum) || !errors.Is(k.Err(), lockcore.ErrLost) {
				t.Errorf("Acquire: %v; the lock: %v", err, k.Err())
			}
		})
	}
}

// Two of three servers come back with their markers but without the grant, and the
// program connects first.
func TestBorrowedConnectionsToRestartedServers(t *testing.T) {
	t.Parallel()
	for _, checkIn := range []string{"answered", "refused once"} {
		t.Run(checkIn, func(t *testing.T) {
			d := deploy(t, lab.Process, 3)
			d.do([]int{0, 1, 2}, "SET", "lock:node", "0 1 ") // so that a slow node votes too
			clients := d.programClients(t, redis.Options{PoolSize: 1, PipelinePoolSize: -1})
			l := borrowing(t, clients...)
			k := d.acquire(l, "job", lockcore.WithWait(0))
			eventually(t, "all grants", func() bool { return d.count(k.Key(), k.Token().String()) == 3 })
			markers := d.stored("lock:node")
			d.kill(0, 1)
			d.restart(true, 0, 1)
			for i, c := range clients[:2] {
				// Another program has taught the server the script.
				d.acquire(borrowing(t, c), "other", lockcore.WithWait(0))
				eventually(t, "the marker to be back", func() bool { return c.Set(background, "lock:node", markers[i], 0).Err() == nil })
				var once sync.Once
				c.AddHook(programHook(func(cmds []redis.Cmder, send func() error) error {
					if checkIn != "answered" {
						once.Do(func() { cmds[0].Args()[1] = "return redis.error_reply('LOADING')" })
					}
					return send()
				}))
			}
			if _, err := l.TryAcquire(background, "job"); err == nil {
				t.Fatal("two holders")
			}
			eventually(t, "the quarantine", func() bool {
				m, _ := lockcore.ParseMarker(clients[0].Get(background, "lock:node").Val())
				return m.Until.After(time.Now()) && !strings.Contains(markers[0], m.Run)
			})
		})
	}
}

// A connection that could not check in would vote without a quarantine once the server serves.
func TestNoConnectionToAServerThatIsLoading(t *testing.T) {
	var urls []string
	for range 2 {
		urls = append(urls, "redis://"+labtest.Answering(t, func(words []string) (string, bool) {
			switch strings.ToLower(words[0]) {
			case "info":
				return "+run_id:abc\r\n", true
			case "eval":
				return "-LOADING Redis is loading the dataset in memory\r\n", true
			case "evalsha":
				t.Error("a script came without a check-in")
			}
			return "-ERR unknown command\r\n", true
		}))
	}
	l, err := lockcore.Open(urls, lockcore.WithNodeTimeout(9*time.Second))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if _, err := l.TryAcquire(background, "job"); err == nil || !strings.Contains(err.Error(), "LOADING") {
		t.Error(err)
	}
}

func TestBorrowedVotersOfEachKind(t *testing.T) {
	t.Parallel()
	onEach(t, 3, func(t *testing.T, d *deployment) {
		d.do([]int{0, 1, 2}, "SET", "lock:node", "0 1 ") // so that a slow node votes too
		l := borrowing(t, d.programClients(t, redis.Options{})...)
		k := d.acquire(l, "job", lockcore.WithWait(0))
		eventually(t, "all grants", func() bool { return d.count(k.Key(), k.Token().String()) == 3 })
		d.handOver(l, k)
	})
}

func TestHistoryOverBorrowedClients(t *testing.T) {
	p := plan{
		seed: seedtest.Seed(t), nodes: 5, clients: 6, resources: 2, ttl: 600 * time.Millisecond, brief: 150 * time.Millisecond, rounds: 1 << 30,
		nodeTimeout: 100 * time.Millisecond, latency: 200 * time.Microsecond, crashes: 1, brisk: true,
		odds: odds{spike: 0.01, spikes: 150 * time.Millisecond, cutBefore: 0.003, cutAfter: 0.003, mute: 0.002, losePush: 0.05, latePush: 0.05},
	}
	h := newHistory(t, p, labtest.Start(t, lab.Config{Nodes: p.nodes, Kind: lab.Process, Args: []string{"--dbfilename", "appendonlydir"}}))
	h.lasts /= 3
	h.lend = func(addr string, l *link) *redis.Client {
		return redis.NewClient(&redis.Options{
			Addr: addr, ReadTimeout: -1, Protocol: 2, // the network reads RESP2
			Dialer: func(ctx context.Context, _, _ string) (net.Conn, error) {
				return l.connect(ctx)
			},
		})
	}
	h.run(h.nemesis)
	h.judge()
}
