package node_test

import (
	"io"
	"net"
	"strings"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// connectionFailures returns the error of each kind of connection that a node makes.
func connectionFailures(t *testing.T, url string, o node.Options) map[string]error {
	t.Helper()
	o.Timeout = labtest.Patience
	o.DialTimeout = labtest.Patience
	n, err := node.Open(url, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })

	ctx := t.Context()
	failures := map[string]error{"command": n.Ping(ctx), "RESET": n.CheckReset(ctx)}
	_, failures["MONITOR"] = n.OpenSampler(ctx)
	_, failures["tracking"] = n.Listen(ctx, node.Interest{})
	_, failures["MULTI"] = n.Rejections(ctx)
	_, failures["WATCH"] = node.DriverOf(n).WatchKey(ctx, "lock:a")
	failures["a caller's login"] = &node.StageError{Stage: node.Auth, Err: n.Ping(ctx)}
	subscription := n.Client().Subscribe(ctx)
	failures["SUBSCRIBE"] = subscription.Subscribe(ctx, "channel")
	_ = subscription.Close()
	return failures
}

func TestEveryConnectionToAFullServerNamesTheLimit(t *testing.T) {
	for _, reply := range []string{
		"ERR max number of clients reached",
		"ERR max number of clients + cluster connections reached",
	} {
		addr := labtest.Answering(t, func([]string) (string, bool) { return "-" + reply + "\r\n", true })
		for _, o := range []node.Options{{}, {Password: "hunter2"}, {Via: new(net.Dialer).DialContext}} {
			for kind, err := range connectionFailures(t, "redis://"+addr, o) {
				text := node.Explain(err)
				if text != "HELLO: "+reply || node.Classify(err) != node.NotServing {
					t.Errorf("%s: %s (kind %d)", kind, text, node.Classify(err))
				}
			}
		}
	}
}

func TestAConnectionClosedWithoutAReplyMayBeAFullServer(t *testing.T) {
	addr := closingPort(t)
	for _, scheme := range []string{"redis://", "rediss://"} {
		for _, o := range []node.Options{{}, {Via: new(net.Dialer).DialContext}} {
			for kind, err := range connectionFailures(t, scheme+addr, o) {
				text := node.Explain(err)
				if !strings.Contains(text, "maxclients") || node.Classify(err) != node.Unreachable {
					t.Errorf("%s%s: %s (kind %d)", scheme, kind, text, node.Classify(err))
				}
			}
		}
	}
}

// The clients of etcd and ZooKeeper report this stage too.
func TestAnotherStoresHandshakeDoesNotNameMaxclients(t *testing.T) {
	text := node.Explain(&node.StageError{Stage: node.TLS, Err: io.EOF})
	if strings.Contains(text, "maxclients") {
		t.Error(text)
	}
}
