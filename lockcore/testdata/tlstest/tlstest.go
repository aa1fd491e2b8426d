// Package tlstest puts a TLS proxy with faults in front of a server. It has no sockets, so it works on fake time.
package tlstest

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
)

// Never is a delay that no test outlasts.
const Never = 1000 * time.Hour

// errRefused is what the system reports for a closed port.
var errRefused = func() error {
	if runtime.GOOS == "windows" {
		return syscall.Errno(10061)
	}
	return syscall.ECONNREFUSED
}()

// Conduct is how a [Proxy] treats a new connection. The zero value is healthy.
type Conduct struct {
	Refuses, HangsUp bool
	// BeforeTLS and BeforeLogin are silences, which end early only if the client closes the connection.
	BeforeTLS, BeforeLogin time.Duration
	RoundTrip              time.Duration
	// RoutesBy, unless empty, is a server name. A connection that does not begin with it is closed after 5 s.
	RoutesBy string
	// IgnoresProbes keeps a connection open and silent if its handshake fails.
	IgnoresProbes bool
}

// Proxy has a certificate for 127.0.0.1. It is safe for concurrent use.
type Proxy struct {
	// Client is the configuration that trusts the proxy.
	Client *tls.Config

	server  *tls.Config
	backend func(context.Context) (net.Conn, error)

	mu      sync.Mutex
	conduct Conduct
	accepts []time.Time
	probes  int
	open    int
	// The connections that were accepted up to stalledAt pass on no reply until stalledUntil.
	stalledAt, stalledUntil time.Time
}

// New returns a healthy proxy.
func New(t testing.TB, backend func(context.Context) (net.Conn, error)) *Proxy {
	t.Helper()
	ca := labtest.NewAuthority(t)
	pair, err := tls.X509KeyPair(ca.Issue(t, "127.0.0.1", time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	return &Proxy{
		Client:  &tls.Config{RootCAs: ca.Pool()},
		server:  &tls.Config{Certificates: []tls.Certificate{pair}},
		backend: backend,
	}
}

// Set changes the conduct for later connections.
func (p *Proxy) Set(c Conduct) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.conduct = c
}

// Stall holds back for d what the server sends on the connections that are open, also the end of their stream.
func (p *Proxy) Stall(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stalledAt = time.Now()
	p.stalledUntil = time.Now().Add(d)
}

// awaitStall returns early if the client closes the connection.
func (p *Proxy) awaitStall(life context.Context, accepted time.Time) {
	var stall time.Duration
	p.locked(func() {
		if !accepted.After(p.stalledAt) {
			stall = time.Until(p.stalledUntil)
		}
	})
	if stall > 0 {
		sleep(life, stall)
	}
}

// Handshakes returns when each connection was accepted on which the client has begun TLS.
func (p *Proxy) Handshakes() []time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.accepts)
}

// Probes counts the connections on which the client has first sent too little for a key exchange.
func (p *Proxy) Probes() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.probes
}

func (p *Proxy) countFirstPacket(first []byte, accepted time.Time) {
	const shortestHandshake = 100
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(first) >= shortestHandshake {
		p.accepts = append(p.accepts, accepted)
	} else {
		p.probes++
	}
}

// Open counts the connections that neither side has closed.
func (p *Proxy) Open() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.open
}

func (p *Proxy) locked(do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	do()
}

// Dial has the form of net.Dialer.DialContext.
func (p *Proxy) Dial(ctx context.Context, _, _ string) (net.Conn, error) {
	var c Conduct
	p.locked(func() { c = p.conduct })
	if !sleep(ctx, c.RoundTrip/2) {
		return nil, ctx.Err()
	}
	if c.Refuses {
		p.locked(func() { c = p.conduct }) // the server may have started while the packet was on its way
	}
	if !sleep(ctx, c.RoundTrip/2) {
		return nil, ctx.Err()
	}
	if c.Refuses {
		return nil, errRefused
	}

	client, near := net.Pipe()
	far, server := net.Pipe()
	life, end := context.WithCancel(context.Background())
	accepted := time.Now()
	p.locked(func() { p.open++ })
	go func() {
		carry(far, near, c.RoundTrip/2, func(first []byte) { p.countFirstPacket(first, accepted) }, func() {}, end)
		p.locked(func() { p.open-- })
	}()
	go carry(near, far, c.RoundTrip/2, func([]byte) {}, func() { p.awaitStall(life, accepted) }, func() {})
	go p.serve(life, server, c)
	return client, nil
}

func (p *Proxy) serve(life context.Context, raw net.Conn, c Conduct) {
	defer raw.Close()
	if c.HangsUp || !sleep(life, c.BeforeTLS) {
		return
	}
	config := p.server
	if c.RoutesBy != "" {
		config = config.Clone()
		r := &router{Conn: raw, life: life}
		defer r.awaitRoute()
		raw, config.GetConfigForClient = r, r.routeBy(c.RoutesBy)
	}
	if c.IgnoresProbes {
		raw = alertless{raw, life}
	}
	conn := tls.Server(raw, config)
	if conn.Handshake() != nil || !sleep(life, c.BeforeLogin) {
		return
	}
	backend, err := p.backend(life)
	if err != nil {
		return
	}
	defer backend.Close()
	go func() {
		_, _ = io.Copy(conn, backend)
		_ = raw.Close()
	}()
	_, _ = io.Copy(backend, conn)
}

// alertless holds back a TLS alert until the client has closed the connection.
type alertless struct {
	net.Conn
	life context.Context
}

func (c alertless) Write(b []byte) (int, error) {
	const alertRecord = 21
	if b[0] == alertRecord {
		<-c.life.Done()
	}
	return c.Conn.Write(b)
}

// router stays silent on a connection whose ClientHello has not named the server, as HAProxy's inspect-delay does.
type router struct {
	net.Conn
	life     context.Context
	isRouted bool
}

func (r *router) routeBy(name string) func(*tls.ClientHelloInfo) (*tls.Config, error) {
	return func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		r.isRouted = hello.ServerName == name
		return nil, nil
	}
}

func (r *router) awaitRoute() {
	if !r.isRouted {
		sleep(r.life, 5*time.Second)
	}
}

func (r *router) Write(b []byte) (int, error) {
	r.awaitRoute()
	return r.Conn.Write(b)
}

// carry is one direction of a connection. Like a socket, it takes bytes that the other end does not yet read.
func carry(to, from net.Conn, delay time.Duration, onFirst func([]byte), beforeSend, onEnd func()) {
	type packet struct {
		data []byte
		due  time.Time
	}
	packets := make(chan packet, 1024)
	go func() {
		defer to.Close()
		defer beforeSend()
		for p := range packets {
			time.Sleep(time.Until(p.due))
			beforeSend()
			_, _ = to.Write(p.data) // the other direction ends too
		}
	}()

	defer onEnd()
	defer close(packets)
	buffer := make([]byte, 32<<10)
	var first sync.Once
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		first.Do(func() { onFirst(buffer[:n]) })
		packets <- packet{slices.Clone(buffer[:n]), time.Now().Add(delay)}
	}
}

func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
