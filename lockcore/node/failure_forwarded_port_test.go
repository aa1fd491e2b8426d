package node_test

import (
	"context"
	"crypto/tls"
	"net"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// closingPort closes each connection after its first bytes.
func closingPort(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			_, _ = conn.Read(make([]byte, 1))
			_ = conn.Close()
		}
	}()
	return listener.Addr().String()
}

func TestAClosedConnectionMayBeATunnelWhoseServerIsDown(t *testing.T) {
	closing := closingPort(t)
	ca := labtest.NewAuthority(t)
	front := labtest.TLSFront(t, &tls.Config{Certificates: pair(t, ca, "127.0.0.1", time.Hour)}, closing)
	for url, stage := range map[string]node.Stage{
		"redis://" + closing:  node.Hello,
		"rediss://" + closing: node.TLS,
		"rediss://" + front:   node.Hello,
	} {
		direct := node.Options{TLSConfig: parts(t, node.TLSParts{CA: ca.PEM})}
		via := direct
		via.Via = new(net.Dialer).DialContext
		for _, o := range []node.Options{direct, via} {
			err := try(t, url, o)
			want(t, err, stage, "down behind the tunnel")
			if text := node.Explain(err); strings.Contains(text, "require TLS") != strings.HasPrefix(url, "redis:") {
				t.Errorf("%s: %s", url, text)
			}
		}
	}
}

func TestTLSIsNotAdvisedForAServerThatHasReplied(t *testing.T) {
	working := scripted(t, map[string]string{"hello": "%0\r\n", "ping": "+PONG\r\n"})
	closing := closingPort(t)
	var isDown atomic.Bool
	var last atomic.Pointer[net.Conn]
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		if isDown.Load() {
			return new(net.Dialer).DialContext(ctx, network, closing)
		}
		conn, err := new(net.Dialer).DialContext(ctx, network, working)
		last.Store(&conn)
		return conn, err
	}
	for _, o := range []node.Options{{Dialer: dial}, {Via: dial}} {
		o.Timeout = labtest.Patience
		o.DialTimeout = labtest.Patience
		n, err := node.Open("redis://"+working, o)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = n.Close() })
		isDown.Store(false)
		if err := n.Ping(t.Context()); err != nil {
			t.Fatal(err)
		}

		isDown.Store(true)
		_ = (*last.Load()).Close()
		_ = n.Ping(t.Context()) // it may fail on the closed connection
		text := node.Explain(n.Ping(t.Context()))
		if !strings.Contains(text, "may be down") || strings.Contains(text, "TLS") {
			t.Error(text)
		}
	}
}

func TestViaIsAdvisedUntilAnAnnouncedAddressWorks(t *testing.T) {
	const given, announced = "given.test:1", "announced.test:1"
	reachable := scripted(t, nil)
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		if addr != reachable {
			return nil, syscall.ECONNREFUSED
		}
		return new(net.Dialer).DialContext(ctx, network, addr)
	}
	for name, c := range map[string]struct {
		options node.Options
		addrs   []string
		advised bool
	}{
		"an announced address": {node.Options{Dialer: dial}, []string{announced}, true},
		"that of the URL":      {node.Options{Dialer: dial}, []string{given}, false},
		"another one works":    {node.Options{Dialer: dial}, []string{reachable, announced}, false},
		"with a tunnel":        {node.Options{Via: dial}, []string{announced}, false},
	} {
		c.options.DialTimeout = labtest.Patience
		cluster, err := node.Open("redis+cluster://"+given, c.options)
		if err != nil {
			t.Fatal(err)
		}
		var text string
		for _, addr := range c.addrs {
			server, err := cluster.Server(addr)
			if err != nil {
				t.Fatal(err)
			}
			text = node.Explain(server.Ping(t.Context()))
		}
		if strings.Contains(text, "--via") != c.advised {
			t.Errorf("%s: %s", name, text)
		}
		_ = cluster.Close()
	}
}
