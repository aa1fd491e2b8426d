package node_test

import (
	"context"
	"crypto/tls"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// borrowedClient returns a program's client with these options, and the client of its node.
func borrowedClient(t *testing.T, o *redis.Options) (program, view *redis.Client) {
	t.Helper()
	program = redis.NewClient(o)
	t.Cleanup(func() { _ = program.Close() })
	n, err := node.FromClient(program, node.ClientOptions{Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	view, ok := n.Client().(*redis.Client)
	if !ok {
		t.Fatalf("the node's client is a %T", n.Client())
	}
	return program, view
}

func pingIn(ctx context.Context, pipe redis.Pipeliner) error {
	pipe.Ping(ctx)
	_, err := pipe.Exec(ctx)
	return err
}

func TestCommandsAndPipelinesShareOnePool(t *testing.T) {
	addr := labtest.FreeAddr(t)
	labtest.StartServer(t, addr, "--requirepass", "right")
	var dials atomic.Int64
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		dials.Add(1)
		return new(net.Dialer).DialContext(ctx, network, addr)
	}

	for password, want := range map[string]int64{"right": 1, "wrong": 2} {
		own, err := node.Open(addr, node.Options{
			Password: password, Dialer: dial, Timeout: time.Minute, DialTimeout: time.Minute,
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = own.Close() })
		_, view := borrowedClient(t, &redis.Options{Addr: addr, Password: password, Dialer: dial})

		for kind, client := range map[string]redis.UniversalClient{"own": own.Client(), "borrowed": view} {
			client.Ping(t.Context())
			err := pingIn(t.Context(), client.Pipeline())
			got := dials.Swap(0)
			if got != want || (err == nil) != (password == "right") {
				t.Errorf("%s client, %s password: %d connections, want %d; error %v", kind, password, got, want, err)
			}
		}
	}
}

func TestAViewUsesTheProgramsConnections(t *testing.T) {
	addr := labtest.FreeAddr(t)
	labtest.StartServer(t, addr)
	ca := labtest.NewAuthority(t)
	cert, err := tls.X509KeyPair(ca.Issue(t, "127.0.0.1", time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	front := labtest.TLSFront(t, &tls.Config{Certificates: []tls.Certificate{cert}}, addr)
	program, view := borrowedClient(t, &redis.Options{Addr: front, TLSConfig: &tls.Config{RootCAs: ca.Pool()}})
	want := program.ClientID(t.Context()).Val()

	if err := pingIn(t.Context(), view.TxPipeline()); err != nil {
		t.Errorf("a transaction on a connection that may be idle: %v", err)
	}
	conn := view.Conn()
	defer conn.Close()
	got, err := conn.ClientID(t.Context()).Result()
	if got != want || err != nil {
		t.Errorf("Conn has connection %d, want %d; error %v", got, want, err)
	}
	if program.PoolStats().PipelineStats == nil {
		t.Error("the program has lost its pool for pipelines")
	}
}
