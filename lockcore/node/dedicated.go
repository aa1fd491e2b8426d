package node

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// maxInvalidated bounds the keys that a Tether keeps for its reader. More count as a flush.
const maxInvalidated = 1 << 16

var errTetherBroken = errors.New("the connection has broken")

// A Tether is a connection outside the pool that stays on one server, and reports at once when it breaks.
// It never reconnects, and it is safe for concurrent use.
type Tether struct {
	node        *Node
	m           *monitor
	timeout     time.Duration
	broken      chan struct{}
	invalidated chan struct{}

	calling    chan struct{} // full from a request until its replies; it guards the next four
	lacksName  bool
	lacksInfo  bool
	triedTrack bool
	tracks     bool

	mu      sync.Mutex
	replies chan tetherReply // of the present request
	keys    []string
	flushed bool
}

type tetherReply struct {
	text string
	err  error
}

// OpenTether connects and logs in as a client with these options would, but without [Driver.OnConnect]. The connection
// is closed when ctx ends, when the node is closed, and when a reply takes longer than timeout. While isUrgent
// reports true, it does not wait for a dial that gets no reply, and adds further ones.
func (d *Driver) OpenTether(ctx context.Context, o *redis.Options, timeout time.Duration, isUrgent func() bool) (*Tether, error) {
	n := d.node
	if n.life.Err() != nil {
		return nil, redis.ErrClosed
	}
	conn, err := dialOverlapping(ctx, n, o, isUrgent)
	if err != nil {
		return nil, err
	}

	m := &monitor{Reader: bufio.NewReader(conn), conn: conn}
	for _, end := range []context.Context{ctx, n.life} {
		m.stops = append(m.stops, context.AfterFunc(end, func() { _ = conn.Close() }))
	}
	login := *o
	if !n.borrowed {
		login.OnConnect = nil // a check-in would reject a replica, whose INFO may be needed
	}
	if err := d.logInOn(ctx, conn, login); err != nil {
		_ = m.Close()
		return nil, err
	}

	t := &Tether{
		node: n, m: m, timeout: timeout, lacksName: !n.borrowed && !n.nameless.Load(),
		broken: make(chan struct{}), invalidated: make(chan struct{}, 1), calling: make(chan struct{}, 1),
	}
	go t.read()
	return t, nil
}

// lentConn stays open when go-redis closes it.
type lentConn struct{ net.Conn }

func (lentConn) Close() error { return nil }

// logInOn leaves the setup of a connection to go-redis, which knows all the ways to log in.
func (d *Driver) logInOn(ctx context.Context, conn net.Conn, o redis.Options) error {
	o.Dialer = func(context.Context, string, string) (net.Conn, error) { return lentConn{conn}, nil }
	o.PoolSize = 1
	client := redis.NewClient(&o)
	defer client.Close()
	client.AddHook(stageHook{node: d.node, topology: Single}) // keeps the reply of a full server

	err := pingUntilLoaded(ctx, client)
	if err != nil && Classify(err) != Forbidden {
		return err
	}
	return conn.SetDeadline(time.Time{})
}

// pingUntilLoaded stays with a TLS server that loads its data, since a handshake for each try would slow that down.
// It gives up after a while, and without TLS at once: the address may lead to an empty server by then, which waits
// only briefly for holders.
func pingUntilLoaded(ctx context.Context, client *redis.Client) error {
	const pause, patience = 100 * time.Millisecond, 2 * time.Second
	isEncrypted := client.Options().TLSConfig != nil
	for began := time.Now(); ; {
		err := CatchHugeReply(func() error { return client.Ping(ctx).Err() })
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

// Close closes the connection.
func (t *Tether) Close() {
	_ = t.m.Close()
	<-t.broken
}

// Broken is closed when the connection has ended.
func (t *Tether) Broken() <-chan struct{} { return t.broken }

func (t *Tether) read() {
	defer close(t.broken)
	defer t.m.conn.Close()
	for {
		kind, words, err := t.m.readReply()
		if err != nil && kind != '-' {
			return
		}
		if kind == '>' {
			t.notePush(words)
			continue
		}

		reply := tetherReply{err: err}
		if len(words) > 0 {
			reply.text = words[0]
		}
		t.mu.Lock()
		replies := t.replies
		t.mu.Unlock()
		select {
		case replies <- reply:
		default:
			return // no request is waiting for it
		}
	}
}

// call returns a reply for each command, unless the connection breaks. The caller has filled t.calling.
func (t *Tether) call(commands ...[]string) ([]tetherReply, error) {
	arrivals := make(chan tetherReply, len(commands))
	t.mu.Lock()
	t.replies = arrivals
	t.mu.Unlock()

	limit := time.AfterFunc(t.timeout, func() { _ = t.m.conn.Close() })
	defer limit.Stop()
	if err := t.m.write(commands); err != nil {
		_ = t.m.conn.Close()
		return nil, err
	}

	replies := make([]tetherReply, len(commands))
	for i := range replies {
		select {
		case replies[i] = <-arrivals:
		case <-t.broken:
			return nil, errTetherBroken
		}
	}
	return replies, nil
}

// Info returns the sections server and replication of INFO, or "" if the server rejects that. It fails only
// if the connection breaks. If the server has become a replica, the node retires its other connections, as it
// does after READONLY: a writable replica never sends that.
func (t *Tether) Info() (string, error) {
	t.calling <- struct{}{}
	defer func() { <-t.calling }()
	if t.lacksInfo {
		_, err := t.call([]string{"PING"})
		return "", err
	}

	commands := [][]string{{"INFO", "server"}, {"INFO", "replication"}}
	if t.lacksName { // in the login, this would delay a holder's check-in by a round trip
		t.lacksName = false
		commands = append(commands, []string{"CLIENT", "SETNAME", ClientName})
	}
	replies, err := t.call(commands...)
	if err != nil {
		return "", err
	}
	t.lacksInfo = isRejection(replies[0].err)
	if InfoField(replies[1].text, "role") == "slave" {
		t.node.endpoint.demotion.generation.Add(1)
	}
	return replies[0].text + replies[1].text, nil
}

// ClientsInfo returns the section clients of INFO, or "" if that fails.
func (t *Tether) ClientsInfo() string {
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
func (t *Tether) Eval(source string, keys []string, args ...any) (string, error) {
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

// Track returns the first 4096 bytes under each key, and "" where there is no string. The server then reports the
// next change of each, see [Tether.Invalidated]. Track returns nil if the server does not allow that.
func (t *Tether) Track(keys []string) []string {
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
	replies, _ := t.call(reads...) // Broken reports the failure
	if slices.ContainsFunc(replies, func(r tetherReply) bool { return isRejection(r.err) }) {
		t.tracks = false
		return nil
	}

	var values []string
	for _, r := range replies {
		values = append(values, r.text)
	}
	return values
}

func (t *Tether) notePush(words []string) {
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

// Invalidated signals that [Tether.TakeInvalidated] has something to return.
func (t *Tether) Invalidated() <-chan struct{} { return t.invalidated }

// TakeInvalidated returns the tracked keys that have changed since the last call, or reports that all may have.
func (t *Tether) TakeInvalidated() (keys []string, all bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	keys = t.keys
	all = t.flushed
	t.keys = nil
	t.flushed = false
	return keys, all
}
