package who

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// loginFront logs each connection in before it relays it, as Redis 8.6 and Valkey 9 do by a client's certificate.
func loginFront(t *testing.T, backend, user string) (addr string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	mustSucceed(t, err)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	t.Cleanup(func() { _ = listener.Close() })
	relay := func(client net.Conn) {
		defer func() { _ = client.Close() }()
		server, err := net.Dial("tcp", backend)
		if err != nil {
			return
		}
		_, _ = fmt.Fprintf(server, "AUTH %s pw\r\n", user)
		_, _ = io.ReadFull(server, make([]byte, len("+OK\r\n")))
		running.Go(func() {
			_, _ = io.Copy(server, client)
			_ = server.Close()
		})
		_, _ = io.Copy(client, server)
	}
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { relay(client) })
		}
	})
	return listener.Addr().String()
}

func TestServersTraceALoginByCertificate(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		user, defaultRule string
		wantSingle        bool
	}{
		"the default user is off":        {"oncall", "off", true},
		"the default user may not trace": {"oncall", "-monitor", true},
		"the certificate names no user":  {"default", "+monitor", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := startServers(t, 1).Nodes()[0]
			admin := labtest.Client(t, n)
			mustSucceed(t, admin.ACLSetUser(t.Context(), "oncall", "on", ">pw", "~*", "&*", "+@all").Err())
			mustSucceed(t, admin.ACLSetUser(t.Context(), "default", c.defaultRule).Err())
			ca := labtest.NewAuthority(t)
			pair, err := tls.X509KeyPair(ca.Issue(t, "127.0.0.1", time.Hour))
			mustSucceed(t, err)
			config := &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: ca.Pool()}
			url := "rediss://" + labtest.TLSFront(t, config, loginFront(t, n.Addr(), c.user))
			contend(t, "redis://oncall:pw@"+n.Addr())

			s := openSession(t, node.Options{TLSConfig: config}, url)
			followUntil(t, s, func(srv *server) bool {
				l := s.locks[testKey].last
				return srv.Samples >= 2 && len(l.Holders) == 1 && len(l.Waiters) == 1
			})
			conn, err := s.nodes[0].OpenSampler(t.Context())
			mustSucceed(t, err)
			defer func() { _ = conn.Close() }()
			if conn.IsSingle() != c.wantSingle || conn.ResetErr() != nil {
				t.Errorf("one sample per connection: %t; RESET: %v", conn.IsSingle(), conn.ResetErr())
			}
		})
	}
}
