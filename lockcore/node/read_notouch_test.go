package node_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

const (
	noTouchOn  = "client no-touch on"
	noTouchOff = "client no-touch off"
	hangUp     = "hang up"
)

// helloReply takes the product, its version, the mode and any further fields.
func helloReply(server string) string {
	w := strings.Fields(server)
	fields := append([]string{"server", w[0], "version", w[1], "mode"}, w[2:]...)
	return fmt.Sprintf("*%d\r\n+%s\r\n", len(fields), strings.Join(fields, "\r\n+"))
}

var safeHello = helloReply("redis 8.8.0 standalone")

// mockServer records its commands, and replies OK to those that it has no reply for.
type mockServer struct {
	addr     string
	mu       sync.Mutex
	replies  map[string]string // by the whole command, or by its name
	commands []string
}

func startMock(t *testing.T, hello string) *mockServer {
	m := &mockServer{replies: map[string]string{"hello": hello, "quit": hangUp}}
	m.addr = labtest.Answering(t, func(words []string) (string, bool) {
		m.mu.Lock()
		defer m.mu.Unlock()
		command := strings.ToLower(strings.Join(words, " "))
		m.commands = append(m.commands, command)
		reply := cmp.Or(m.replies[command], m.replies[strings.ToLower(words[0])], "+OK\r\n")
		if reply == hangUp {
			return "", false
		}
		return reply, true
	})
	return m
}

func (m *mockServer) reply(command, with string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.replies[command] = with
}

// take returns the commands since its last call.
func (m *mockServer) take() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	commands := m.commands
	m.commands = nil
	return commands
}

func (m *mockServer) connect(t *testing.T, o node.Options) *node.Node {
	t.Helper()
	n := openPatiently(t, o, "redis://"+m.addr)[0]
	if err := n.Ping(t.Context()); err != nil {
		t.Fatal(err)
	}
	m.take()
	return n
}

func peek(t *testing.T, n *node.Node, commands ...string) node.Peeked {
	t.Helper()
	var cmds []redis.Cmder
	for _, command := range commands {
		var args []any
		for word := range strings.SplitSeq(command, " ") {
			args = append(args, word)
		}
		cmds = append(cmds, redis.NewCmd(t.Context(), args...))
	}
	peeked, err := n.Peek(t.Context(), cmds)
	if err != nil || cmds[0].Err() != nil {
		t.Errorf("%q: %v, %v", commands, err, cmds[0].Err())
	}
	return peeked
}

// wantNoTouch reads a key, and checks whether the server was put in the mode.
func (m *mockServer) wantNoTouch(t *testing.T, n *node.Node, want node.NoTouch) {
	t.Helper()
	peeked := peek(t, n, "get k")
	state := n.CheckNoTouch(t.Context())
	sent := m.take()
	isWanted := want == node.NoTouchAccepted
	if state != want || peeked.KeptIdleTimes != isWanted || slices.Contains(sent, noTouchOn) != isWanted {
		t.Errorf("state %d, want %d; %+v after %q", state, want, peeked, sent)
	}
}

func TestNoTouchNeedsASafeVersion(t *testing.T) {
	t.Parallel()
	for want, versions := range map[node.NoTouch][]string{
		node.NoTouchAccepted: {"redis 7.4.0", "redis 7.4.11", "redis 8.4.0", "redis 8.10.1", "valkey 8.1.4", "valkey 9.0.0"},
		node.NoTouchUnsafeVersion: {
			"redis 7.0.15", "redis 7.2.4", "redis 7.9.226", "redis 8.0.0", "redis 8.2.3", "redis 8.3.240",
			"redis 255.255.255", "redis 8.4", "redis 8.4.0-x", "valkey 8.0.2", "valkey 8.1.3", "other 9.0.0",
		},
	} {
		for _, version := range versions {
			t.Run(version, func(t *testing.T) {
				m := startMock(t, helloReply(version+" standalone"))
				m.wantNoTouch(t, m.connect(t, node.Options{ReadOnly: true}), want)
			})
		}
	}
}

func TestOneUnsafeConnectionEndsNoTouch(t *testing.T) {
	t.Parallel()
	for name, hello := range map[string]string{
		"another version":    helloReply("redis 8.0.3 standalone"),
		"another product":    helloReply("redis 7.4.0 standalone dragonfly_version 1"),
		"an unknown mode":    helloReply("redis 8.8.0 proxy"),
		"no HELLO":           "-ERR unknown command\r\n",
		"login only by AUTH": "-WRONGPASS invalid\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			m := startMock(t, safeHello)
			n := m.connect(t, node.Options{Password: "sesame"})
			m.wantNoTouch(t, n, node.NoTouchAccepted)
			for _, next := range []string{hello, safeHello} {
				m.reply("hello", next)
				n.Client().Do(t.Context(), "quit")
				m.wantNoTouch(t, n, node.NoTouchUnsafeVersion)
			}
		})
	}
}

func TestAFailedConnectionDoesNotEndNoTouch(t *testing.T) {
	t.Parallel()
	for _, failure := range []string{"-WRONGPASS invalid\r\n", "-ERR max number of clients reached\r\n", hangUp} {
		m := startMock(t, safeHello)
		n := m.connect(t, node.Options{Password: "sesame"})
		n.Client().Do(t.Context(), "quit")
		m.reply("hello", failure)
		m.reply("auth", failure)
		if _, err := n.Peek(t.Context(), []redis.Cmder{redis.NewCmd(t.Context(), "get", "k")}); err == nil {
			t.Errorf("%q is no error", failure)
		}
		m.reply("hello", safeHello)
		m.wantNoTouch(t, n, node.NoTouchAccepted)
	}
}

func TestNoTouchIsNotSentInClusterMode(t *testing.T) {
	t.Parallel()
	t.Run("by HELLO", func(t *testing.T) {
		m := startMock(t, helloReply("redis 8.8.0 cluster"))
		m.wantNoTouch(t, m.connect(t, node.Options{}), node.NoTouchInCluster)
	})
	t.Run("by the URL", func(t *testing.T) {
		m := startMock(t, safeHello)
		server, err := openPatiently(t, node.Options{}, "redis+cluster://"+m.addr)[0].Server(m.addr)
		if err != nil {
			t.Fatal(err)
		}
		peek(t, server, "ping")
		m.wantNoTouch(t, server, node.NoTouchInCluster)
	})
}

func TestABorrowedClientSendsNoNoTouch(t *testing.T) {
	t.Parallel()
	m := startMock(t, safeHello)
	n, err := node.FromClient(labtest.ClientAt(t, m.addr), node.ClientOptions{Timeout: labtest.Patience})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	peek(t, n, "ping")
	m.wantNoTouch(t, n, node.NoTouchUnknown)
}
