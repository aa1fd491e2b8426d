package node_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

func openPatient(t *testing.T, url string, o node.Options) *node.Node {
	t.Helper()
	o.Timeout, o.DialTimeout = labtest.Patience, labtest.Patience
	n, err := node.Open(url, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	return n
}

func lent(t *testing.T, o *redis.Options) *node.Node {
	t.Helper()
	c := redis.NewClient(o)
	t.Cleanup(func() { _ = c.Close() })
	n, err := node.FromClient(c, node.ClientOptions{Timeout: labtest.Patience})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func TestIdleTLSConnectionsAreNotUsed(t *testing.T) {
	t.Parallel()
	m := labtest.StartManaged(t, 1)
	admin := labtest.Client(t, m.Lab.Nodes()[0])
	nodes := map[string]*node.Node{
		"own":       openPatient(t, m.URL, node.Options{TLSConfig: m.TLS}),
		"program's": lent(t, &redis.Options{Addr: strings.TrimPrefix(m.URL, "rediss://"), TLSConfig: m.TLS}),
	}
	const callers = 4
	for round := range 2 {
		for name, n := range nodes {
			var all sync.WaitGroup
			for range callers {
				all.Go(func() {
					// WAIT keeps the connection busy, so that the pool gets several.
					err := errors.Join(n.Client().Incr(t.Context(), name).Err(), n.Client().Do(t.Context(), "wait", 1, 100).Err())
					if err != nil {
						t.Errorf("%s client, round %d: %v", name, round, err)
					}
				})
			}
			all.Wait()
		}
		if round == 0 {
			m.WithIdleTimeout(t, func() {
				labtest.Eventually(t, "the server to close idle connections", func() bool {
					return strings.Count(admin.ClientList(t.Context()).Val(), "\n") == 1
				})
			})
			// By the end of a new handshake, the TLS proxy has closed its side of those connections too.
			_ = openPatient(t, m.URL, node.Options{TLSConfig: m.TLS}).Ping(t.Context())
		}
	}
	for name := range nodes {
		if runs, _ := admin.Get(t.Context(), name).Int(); runs != 2*callers {
			t.Errorf("%s client: %d commands ran, want %d", name, runs, 2*callers)
		}
	}
}

func TestTLSHasTimeForSeveralRoundTrips(t *testing.T) {
	for url, trips := range map[string]time.Duration{"redis://far.test": 1, "rediss://far.test": 4} {
		n, err := node.Open(url, node.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if n.DialTimeout() < trips*node.DefaultTimeout {
			t.Errorf("%s: %v", url, n.DialTimeout())
		}
		_ = n.Close()
	}
}

// brokenProxy replies to GET with the given bytes.
func brokenProxy(t *testing.T, reply string) (addr string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			context.AfterFunc(t.Context(), func() { _ = conn.Close() })
			go func() {
				for in := bufio.NewScanner(conn); in.Scan(); {
					if !strings.HasPrefix(in.Text(), "*") || !in.Scan() || !in.Scan() {
						continue
					}
					if in.Text() == "get" {
						_, _ = io.WriteString(conn, reply)
					} else {
						_, _ = io.WriteString(conn, "-ERR unknown command\r\n")
					}
				}
			}()
		}
	}()
	return l.Addr().String()
}

func TestAHugeLengthIsAnError(t *testing.T) {
	t.Parallel()
	for reply, alsoLent := range map[string]bool{
		"$9223372036854775807\r\n":                true,
		"*4611686018427387904\r\n":                true,
		"*2\r\n$1\r\n0\r\n*999999999999999\r\n":   true,
		"$99999999999999\r\n":                     false, // Go cannot recover from this allocation
		"*2\r\n$3\r\n$9\n\r\n%99999999999999\r\n": false,
	} {
		addr := brokenProxy(t, reply)
		nodes := []*node.Node{openPatient(t, "redis://"+addr, node.Options{})}
		if alsoLent {
			nodes = append(nodes, lent(t, &redis.Options{Addr: addr, Protocol: 2, DisableIdentity: true}))
		}
		for _, n := range nodes {
			pipe := n.Client().Pipeline()
			piped := pipe.Do(t.Context(), "get", "k")
			_, _ = pipe.Exec(t.Context())
			for _, err := range []error{piped.Err(), n.Client().Do(t.Context(), "get", "k").Err()} {
				byGoRedis := n.Borrowed() && strings.Contains(node.Explain(err), "invalid bulk length")
				namesLength := byGoRedis || strings.Contains(node.Explain(err), "impossible length")
				if node.Classify(err) != node.Unreachable || !namesLength {
					t.Errorf("%q, borrowed %v: %v", reply, n.Borrowed(), err)
				}
			}
		}
	}
}

func TestAsCluster(t *testing.T) {
	t.Parallel()
	m := labtest.StartManaged(t, 2)
	endpoint := openPatient(t, m.URL, node.Options{TLSConfig: m.TLS, ReadOnly: true})
	whole, err := endpoint.AsCluster(t.Context())
	if primaries, _ := whole.Primaries(t.Context()); err != nil || len(primaries) != 2 || endpoint.Topology() != node.Single {
		t.Errorf("%v, %v", primaries, err)
	}
	if err := whole.Client().Set(t.Context(), "k", "v", 0).Err(); !errors.Is(err, node.ErrReadOnly) {
		t.Errorf("the cluster of a read-only node: %v", err)
	}

	// Through a forwarded port, only the first address is reachable.
	forwarded := openPatient(t, "redis://forwarded.test:1", node.Options{Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
		if addr != "forwarded.test:1" {
			return nil, errors.New("no route")
		}
		return new(net.Dialer).DialContext(ctx, network, m.Lab.Nodes()[0].Addr())
	}})
	single := openPatient(t, labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process}).URLs()[0], node.Options{})
	for _, n := range []*node.Node{forwarded, single} {
		if got, err := n.AsCluster(t.Context()); got != n || err != nil {
			t.Errorf("%s: %s, %v", n.Addr(), got.Topology(), err)
		}
	}
}

func TestRejectionsRunNothing(t *testing.T) {
	t.Parallel()
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process, Args: []string{"--rename-command", "OBJECT", ""}})
	admin := labtest.Client(t, l.Nodes()[0])
	admin.Do(t.Context(), "acl", "setuser", "default", "-wait")
	got, err := openPatient(t, l.URLs()[0], node.Options{}).Rejections(t.Context(),
		[]string{"OBJECT", "IDLETIME", "k"}, []string{"WAIT", "0", "1"}, []string{"INCR", "k"}, []string{"MONITOR"})
	var kinds []node.Kind
	for _, one := range got {
		kinds = append(kinds, node.Classify(one))
	}
	if want := []node.Kind{node.Refused, node.Forbidden, node.OK, node.OK}; err != nil || !slices.Equal(kinds, want) {
		t.Errorf("%v, %v", got, err)
	}
	if stats := admin.Info(t.Context(), "commandstats").Val(); strings.Contains(stats, "cmdstat_monitor") || strings.Contains(stats, "cmdstat_incr") {
		t.Errorf("a command has run: %s", stats)
	}
}

// No output buffer limit protects this server.
func TestServersStopSendingToAStalledListener(t *testing.T) {
	t.Parallel()
	l := labtest.Start(t, lab.Config{
		Nodes: 1, Kind: lab.Process, Args: []string{"--client-output-buffer-limit", "pubsub", "0", "0", "0", "--notify-keyspace-events", "KA"},
	})
	admin, patterns := labtest.Client(t, l.Nodes()[0]), []string{"__keyspace@0__:lock:*"}
	listener, err := openPatient(t, l.URLs()[0], node.Options{}).Listen(t.Context(), node.Interest{
		Prefixes: []string{"lock:"}, Patterns: patterns, Terms: func() (time.Duration, []string) { return 600 * time.Millisecond, patterns },
	})
	if err != nil || !listener.Tracks || len(listener.Patterns) != 1 {
		t.Fatalf("%+v, %v", listener, err)
	}
	until := func(ok func(node.Notice) bool) {
		t.Helper()
		labtest.Eventually(t, "a notice", func() bool {
			admin.Set(t.Context(), "lock:a", "x", 0)
			for range 20 {
				notice, err := listener.Next()
				if err != nil {
					t.Fatal(err)
				}
				if strings.Contains(fmt.Sprint(notice), "unheard") {
					t.Fatalf("sent after the leases had ended: %+v", notice)
				}
				if ok(notice) {
					return true
				}
			}
			return false
		})
	}
	until(func(n node.Notice) bool { return slices.Contains(n.Written, "lock:a") })
	until(func(n node.Notice) bool { return n.Channel == "__keyspace@0__:lock:a" && n.Message == "set" })

	labtest.Eventually(t, "the leases to end", func() bool { return admin.InfoMap(t.Context(), "clients").Item("Clients", "blocked_clients") == "0" })
	admin.Set(t.Context(), "lock:unheard", "x", 0)
	until(func(n node.Notice) bool { return n.Gap })
	until(func(n node.Notice) bool {
		admin.Set(t.Context(), "lock:b", "x", 0)
		return slices.Contains(n.Written, "lock:b")
	})
}
