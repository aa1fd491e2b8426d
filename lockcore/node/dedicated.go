package node

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// maxInvalidated is the most changed keys that a DedicatedConn stores until [DedicatedConn.TakeInvalidated] is called.
// Beyond that it drops the list, and reports that all keys may have changed.
const maxInvalidated = 1 << 16

var errDedicatedConnBroken = errors.New("the connection has broken")

// A DedicatedConn is a connection outside the pool that stays on one server, and reports at once when it breaks.
// It never reconnects, and it is safe for concurrent use.
type DedicatedConn struct {
	node        *Node
	m           *monitor
	timeout     time.Duration
	broken      chan struct{}
	invalidated chan struct{}

	dial func(context.Context) (net.Conn, error) // how the connection was made

	dialer         *tlsDialer  // nil without TLS, and for a borrowed node
	endReservation func()      // stops other dials from waiting for this connection; see [Driver.reserveDial]
	first          *redis.Cmd  // the command of DedicatedOptions.First if it was sent with the login, or nil
	isOnReplica    atomic.Bool // INFO has shown that the server is a replica

	// calling is a lock with a capacity of 1: a request sends to it, and receives from it once all replies have
	// arrived. It also guards the next four fields.
	calling    chan struct{}
	lacksName  bool
	lacksInfo  bool
	triedTrack bool
	tracks     bool

	mu      sync.Mutex
	replies chan dedicatedReply // where read delivers the replies to the current request
	keys    []string
	flushed bool
}

type dedicatedReply struct {
	text string
	list []any // nil unless the reply is a list
	err  error
}

// DedicatedOptions say how to open a [DedicatedConn].
type DedicatedOptions struct {
	// Login has the go-redis options with which to dial and log in. The functions of [Driver.OnConnect] are not run.
	Login *redis.Options
	// Timeout is how long a reply may take before the connection is closed. A busy TLS server gets longer.
	Timeout time.Duration
	// IsUrgent is called every 100 ms while no dial has connected. Each time it returns true, another dial is started.
	IsUrgent func() bool
	// First returns the first command that the caller wants to send, and may be nil. On a TLS node that is not
	// borrowed, the command is sent together with the PING that ends the login, and [DedicatedConn.FirstReply] has the
	// result. That saves a round trip. Otherwise the caller must send the command itself.
	First func() *redis.Cmd
}

// OpenDedicatedConn connects and logs in. The connection is closed when ctx ends, and when the node is closed.
// After a TLS connection has failed, the node's other dials wait until the caller calls [DedicatedConn.Settle], so call
// that soon.
func (d *Driver) OpenDedicatedConn(ctx context.Context, o DedicatedOptions) (*DedicatedConn, error) {
	n := d.node
	if n.life.Err() != nil {
		return nil, redis.ErrClosed
	}
	endReservation := d.reserveDial()
	dial := func(ctx context.Context) (net.Conn, error) {
		return dialOverlapping(context.WithValue(ctx, dedicatedKey{}, true), n, o.Login, o.IsUrgent)
	}
	conn, err := dial(ctx)
	if err != nil {
		endReservation()
		return nil, err
	}

	m := &monitor{Reader: bufio.NewReader(conn), conn: conn}
	for _, end := range []context.Context{ctx, n.life} {
		m.stops = append(m.stops, context.AfterFunc(end, func() { _ = conn.Close() }))
	}
	dialer := n.mainDialer()
	var first *redis.Cmd
	if dialer != nil && o.First != nil {
		first = o.First()
	}
	login := *o.Login
	if !n.borrowed {
		// OnConnect would run the check-in, which fails the connection if the server is a replica. But the caller may
		// need to read that replica's INFO.
		login.OnConnect = nil
	}
	if err := d.logInOn(ctx, lentConn{conn, dialer}, login, first); err != nil {
		endReservation()
		_ = m.Close()
		return nil, err
	}

	t := &DedicatedConn{
		node: n, m: m, timeout: o.Timeout, lacksName: !n.borrowed && !n.nameless.Load(),
		dial: dial, dialer: dialer, endReservation: endReservation, first: first,
		broken: make(chan struct{}), invalidated: make(chan struct{}, 1), calling: make(chan struct{}, 1),
	}
	go t.read()
	return t, nil
}

// lentConn wraps a connection for the temporary go-redis client that logs it in. Close does nothing, so the connection
// outlives that client. On a busy TLS server, Read keeps waiting after its deadline.
type lentConn struct {
	net.Conn
	dialer *tlsDialer
}

func (lentConn) Close() error { return nil }

func (c lentConn) Read(b []byte) (int, error) {
	for asked := time.Now(); ; {
		n, err := c.Conn.Read(b)
		if !errors.Is(err, os.ErrDeadlineExceeded) || !c.dialer.keepsWaiting(asked) {
			return n, err
		}
		_ = c.SetReadDeadline(time.Now().Add(dialEvery)) // if this fails, so does the next Read
	}
}

// logInOn logs in on conn with a temporary go-redis client, since go-redis knows all the ways to log in.
func (d *Driver) logInOn(ctx context.Context, conn lentConn, o redis.Options, first *redis.Cmd) error {
	o.Dialer = func(context.Context, string, string) (net.Conn, error) { return conn, nil }
	o.PoolSize = 1
	client := redis.NewClient(&o)
	defer client.Close()
	client.AddHook(stageHook{node: d.node, topology: Single}) // so that a server at maxclients is reported as such

	err := pingUntilLoaded(ctx, client, first)
	if err != nil && Classify(err) != Forbidden {
		return err
	}
	return conn.SetDeadline(time.Time{})
}

// pingUntilLoaded sends a PING. While a TLS server replies LOADING, it repeats the PING on the same connection, since a
// new handshake for each try would slow the loading down. It returns the LOADING error after 2 s, or at once without
// TLS, so that the caller dials again. The address may by then lead to another, empty server, which waits only briefly
// for holders to check in before it grants their locks to others.
func pingUntilLoaded(ctx context.Context, client *redis.Client, first *redis.Cmd) error {
	const pause, patience = 100 * time.Millisecond, 2 * time.Second
	isEncrypted := client.Options().TLSConfig != nil
	for began := time.Now(); ; first = nil {
		err := CatchHugeReply(func() error { return pingWith(ctx, client, first) })
		if !redis.IsLoadingError(err) || !isEncrypted || time.Since(began) >= patience {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// pingWith sends a PING, followed in the same pipeline by the command first unless that is nil. If the server replies
// to first with an error, pingWith does not return that error; the caller finds it in first.Err().
func pingWith(ctx context.Context, client *redis.Client, first *redis.Cmd) error {
	if first == nil {
		return client.Ping(ctx).Err()
	}
	pipe := client.Pipeline()
	ping := pipe.Ping(ctx)
	_ = pipe.Process(ctx, first) // only queues it
	_, err := pipe.Exec(ctx)
	if _, isReply := errors.AsType[redis.Error](err); isReply && ping.Val() != "" {
		return nil
	}
	return err
}

// FirstReply returns the command of [DedicatedOptions.First], which has its reply. It returns nil if that command was
// not sent with the login or got the error LOADING. The caller must then send the command itself.
func (t *DedicatedConn) FirstReply() *redis.Cmd {
	if t.first == nil || redis.IsLoadingError(t.first.Err()) {
		return nil
	}
	return t.first
}

// Close closes the connection.
func (t *DedicatedConn) Close() {
	t.endReservation()
	_ = t.m.Close()
	<-t.broken
}

// Broken is closed when the connection has ended.
func (t *DedicatedConn) Broken() <-chan struct{} { return t.broken }

func (t *DedicatedConn) isBroken() bool {
	select {
	case <-t.broken:
		return true
	default:
		return false
	}
}

func (t *DedicatedConn) read() {
	defer close(t.broken)
	defer t.m.conn.Close()
	for {
		kind, words, err := t.m.readReply()
		if err != nil && kind != '-' {
			return
		}
		if kind == '>' {
			t.recordInvalidation(words)
			continue
		}

		reply := dedicatedReply{err: err}
		if len(words) > 0 {
			reply.text = words[0]
		}
		if kind == '*' {
			for _, word := range words {
				reply.list = append(reply.list, word)
			}
		}
		t.mu.Lock()
		replies := t.replies
		t.mu.Unlock()
		select {
		case replies <- reply:
		default:
			return // a reply that no request is waiting for: treat the connection as broken
		}
	}
}

// call sends the commands and returns a reply for each, unless the connection breaks. The caller holds the lock
// t.calling.
func (t *DedicatedConn) call(commands ...[]string) ([]dedicatedReply, error) {
	arrivals := make(chan dedicatedReply, len(commands))
	t.mu.Lock()
	t.replies = arrivals
	t.mu.Unlock()

	asked := time.Now()
	running, end := context.WithCancel(context.Background())
	defer end()
	limit := time.AfterFunc(t.timeout, func() { t.closeIfLost(running, asked) })
	defer limit.Stop()
	if err := t.m.write(commands); err != nil {
		_ = t.m.conn.Close()
		return nil, err
	}

	replies := make([]dedicatedReply, len(commands))
	for i := range replies {
		select {
		case replies[i] = <-arrivals:
		case <-t.broken:
			return nil, errDedicatedConnBroken
		}
	}
	return replies, nil
}

// Info returns the sections "server" and "replication" of INFO, or "" if the server rejects INFO. It fails only if the
// connection breaks. If INFO shows a replica, the node retires its pooled connections. Waiting for a READONLY error
// would not be enough, since a replica that accepts writes never sends that error.
func (t *DedicatedConn) Info() (string, error) {
	t.calling <- struct{}{}
	defer func() { <-t.calling }()
	if t.lacksInfo {
		_, err := t.call([]string{"PING"})
		return "", err
	}

	commands := [][]string{{"INFO", "server"}, {"INFO", "replication"}}
	// CLIENT SETNAME is sent here, since in the login it would delay a holder's check-in by a round trip.
	if t.lacksName {
		t.lacksName = false
		commands = append(commands, []string{"CLIENT", "SETNAME", ClientName})
	}
	replies, err := t.call(commands...)
	if err != nil {
		return "", err
	}
	t.lacksInfo = isRejection(replies[0].err)
	if InfoField(replies[1].text, "role") == "slave" {
		t.isOnReplica.Store(true)
		t.node.endpoint.demotion.generation.Add(1)
	}
	return replies[0].text + replies[1].text, nil
}

// Ping fails only if the connection breaks.
func (t *DedicatedConn) Ping() error {
	t.calling <- struct{}{}
	defer func() { <-t.calling }()
	_, err := t.call([]string{"PING"})
	return err
}

// ClientsInfo returns the reply to INFO clients, or "" if that command fails.
func (t *DedicatedConn) ClientsInfo() string {
	t.calling <- struct{}{}
	defer func() { <-t.calling }()
	if t.lacksInfo {
		return ""
	}
	replies, err := t.call([]string{"INFO", "clients"})
	if err != nil {
		return ""
	}
	return replies[0].text
}

// Eval runs a script that returns a string.
func (t *DedicatedConn) Eval(source string, keys []string, args ...any) (string, error) {
	words := append([]string{"EVAL", source, strconv.Itoa(len(keys))}, keys...)
	for _, arg := range args {
		words = append(words, fmt.Sprint(arg))
	}

	t.calling <- struct{}{}
	defer func() { <-t.calling }()
	replies, err := t.call(words)
	if err != nil {
		return "", err
	}
	return replies[0].text, replies[0].err
}

// Track returns the first 4096 bytes of each key's value, or "" for a key that is missing or not a string. It uses
// CLIENT TRACKING, so the next change of each key is signaled on [DedicatedConn.Invalidated]. Track returns nil if the
// server rejects tracking or the reads.
func (t *DedicatedConn) Track(keys []string) []string {
	t.calling <- struct{}{}
	defer func() { <-t.calling }()
	if !t.triedTrack {
		t.triedTrack = true
		// A server sends no invalidations over RESP2.
		replies, err := t.call([]string{"HELLO", "3"}, []string{"CLIENT", "TRACKING", "ON"})
		t.tracks = err == nil && replies[0].err == nil && replies[1].err == nil
	}
	if !t.tracks {
		return nil
	}

	var reads [][]string
	for _, key := range keys {
		reads = append(reads, []string{"GETRANGE", key, "0", "4095"})
	}
	replies, _ := t.call(reads...) // on an error, the caller learns from Broken that the connection has ended
	if slices.ContainsFunc(replies, func(r dedicatedReply) bool { return isRejection(r.err) }) {
		t.tracks = false
		return nil
	}

	var values []string
	for _, r := range replies {
		values = append(values, r.text)
	}
	return values
}

func (t *DedicatedConn) recordInvalidation(words []string) {
	if len(words) == 0 || words[0] != "invalidate" {
		return
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	t.keys = append(t.keys, words[1:]...)
	if len(words) == 1 || len(t.keys) > maxInvalidated {
		t.keys = nil
		t.flushed = true
	}
	select {
	case t.invalidated <- struct{}{}:
	default:
	}
}

// Invalidated signals that [DedicatedConn.TakeInvalidated] has something to return.
func (t *DedicatedConn) Invalidated() <-chan struct{} { return t.invalidated }

// TakeInvalidated returns the tracked keys that have changed since the last call, or reports that all may have.
func (t *DedicatedConn) TakeInvalidated() (keys []string, all bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	keys = t.keys
	all = t.flushed
	t.keys = nil
	t.flushed = false
	return keys, all
}
