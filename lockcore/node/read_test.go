package node_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

func TestNoTouchSurroundsOnlyReads(t *testing.T) {
	t.Parallel()
	m := startMock(t, safeHello)
	n := m.connect(t, node.Options{})
	peeked := peek(t, n, "pttl k", "get k")
	sent := m.take()
	if !slices.Equal(sent, []string{noTouchOn, "pttl k", "get k", noTouchOff}) || peeked.Commands != len(sent) {
		t.Errorf("%+v after %q", peeked, sent)
	}

	for _, commands := range [][]string{
		{"get k", "lpush signal 1"}, {"get k", "eval return 0"}, {"get k", "evalsha " + node.UnknownScript + " -1"},
		{"pttl k", "object idletime k", "scan 0"},
	} {
		peek(t, n, commands...)
		sent = m.take()
		if !slices.Equal(sent, commands) {
			t.Errorf("sent %q, want %q", sent, commands)
		}
	}

	n.Client().Get(t.Context(), "k") // as the lock does
	sent = m.take()
	if !slices.Equal(sent, []string{"get k"}) {
		t.Errorf("the client sent %q", sent)
	}
}

func TestAConnectionThatStaysInNoTouchGetsNoWrite(t *testing.T) {
	t.Parallel()
	m := startMock(t, safeHello)
	n := m.connect(t, node.Options{})
	m.reply(noTouchOff, "-BUSY Redis is busy running a script\r\n")
	peek(t, n, "get k")
	before := n.Connections()
	err := n.Client().Set(t.Context(), "k", "v", 0).Err() // on Windows, a retired connection fails one request
	if err == nil && n.Connections() == before {
		t.Errorf("one connection got %q", m.take())
	}
}

func TestAReadSurvivesAConnectionThatWasClosedWhileIdle(t *testing.T) {
	t.Parallel()
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Embedded})
	server := l.Nodes()[0]
	n := openPatiently(t, node.Options{}, server.URL())[0]
	var conns []*redis.Conn
	for range 3 {
		conn := n.Client().(*redis.Client).Conn()
		if err := conn.Ping(t.Context()).Err(); err != nil {
			t.Fatal(err)
		}
		conns = append(conns, conn)
	}
	for _, conn := range conns {
		_ = conn.Close() // returns it to the pool
	}
	if err := errors.Join(server.Kill(), server.Restart(t.Context(), false)); err != nil {
		t.Fatal(err)
	}
	peek(t, n, "exists k")
}

func TestAPeekThatTheServerHangsUpOnEnds(t *testing.T) {
	t.Parallel()
	for command, mostTries := range map[string]int{"get": 2, "incr": 1} {
		m := startMock(t, helloReply("redis 7.0.15 standalone"))
		n := m.connect(t, node.Options{})
		m.reply(command, hangUp)
		_, err := n.Peek(t.Context(), []redis.Cmder{redis.NewCmd(t.Context(), command, "k")})
		tries := slices.DeleteFunc(m.take(), func(sent string) bool { return sent != command+" k" })
		if err == nil || len(tries) > mostTries {
			t.Errorf("%s was sent %d times: %v", command, len(tries), err)
		}
	}
}

func TestARejectedNoTouchIsTriedOnce(t *testing.T) {
	t.Parallel()
	for reply, want := range map[string]node.NoTouch{
		"-NOPERM no permissions to run the command\r\n": node.NoTouchDenied,
		"-ERR unknown subcommand\r\n":                   node.NoTouchRemoved,
		hangUp:                                          node.NoTouchRemoved,
	} {
		m := startMock(t, safeHello)
		m.reply(noTouchOn, reply)
		m.reply(noTouchOff, reply)
		n := m.connect(t, node.Options{})
		other, err := n.InDatabase(1)
		if err != nil {
			t.Fatal(err)
		}
		defer other.Close()

		var reads sync.WaitGroup
		for _, reader := range []*node.Node{n, other, n, other} {
			reads.Go(func() {
				if peek(t, reader, "get k").KeptIdleTimes {
					t.Errorf("%q: the read is said to have kept the idle time", reply)
				}
			})
		}
		reads.Wait()
		tries := slices.DeleteFunc(m.take(), func(command string) bool { return command != noTouchOn })
		if len(tries) != 1 {
			t.Errorf("%q: %d tries", reply, len(tries))
		}
		m.wantNoTouch(t, other, want)
	}
}

type writeCountingConn struct {
	net.Conn
	writes *atomic.Int32
}

func (c writeCountingConn) Write(b []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(b)
}

func TestServersArePeekedAtInOneRoundTrip(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process})
	admin := labtest.Client(t, l.Nodes()[0])
	admin.Set(ctx, "model", "token", 0)
	if err := admin.Do(ctx, "restore", "k", 0, admin.Dump(ctx, "model").Val(), "idletime", 7200).Err(); err != nil {
		t.Fatal(err)
	}
	isIdle := func() bool { return admin.ObjectIdleTime(ctx, "k").Val() > time.Hour }
	var writes atomic.Int32
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		return writeCountingConn{conn, &writes}, err
	}
	n := openPatiently(t, node.Options{Dialer: dial}, l.URLs()...)[0]
	n.Client().Do(ctx, "hello", 2) // one that is no handshake must not change the state

	writes.Store(0)
	peeked := peek(t, n, "get k")
	want := labtest.KeepsIdleTimes(t, admin)
	if peeked.KeptIdleTimes != want || isIdle() != want || writes.Load() != 1 {
		t.Errorf("%+v in %d requests; still idle: %t, want %t", peeked, writes.Load(), isIdle(), want)
	}
	n.Client().Set(ctx, "k", "next", 0)
	if isIdle() {
		t.Error("a new value has the idle time of the old one")
	}
}
