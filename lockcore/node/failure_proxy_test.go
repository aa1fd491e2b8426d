package node_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// twemproxy 0.5 replies to PING, and closes the connection on each command that it does not forward.
func TestAProxyThatRejectsHelloIsNamed(t *testing.T) {
	t.Parallel()
	for _, pong := range []string{"+PONG\r\n", "-NOAUTH Authentication required\r\n"} {
		err := try(t, "redis://:p@"+scripted(t, map[string]string{"ping": pong}), node.Options{})
		want(t, err, node.Hello, "twemproxy", "server behind it")
		if strings.Contains(node.Explain(err), "TLS") || node.Classify(err) != node.Unreachable {
			t.Error(node.Explain(err))
		}
	}
}

func TestOneCutConnectionIsNoProxy(t *testing.T) {
	t.Parallel()
	var commands atomic.Int32
	addr := labtest.Answering(t, func([]string) (string, bool) {
		if commands.Add(1) == 1 {
			return "", false
		}
		return "+OK\r\n", true
	})
	n, err := node.Open("redis://"+addr, node.Options{Timeout: time.Minute, DialTimeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = n.Close() }()
	want(t, n.Ping(t.Context()), node.Hello, "closed by the server")
}
