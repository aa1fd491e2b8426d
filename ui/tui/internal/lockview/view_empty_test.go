package lockview

import (
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

func TestAdviceFollowsTheKindOfFailureAndNotItsText(t *testing.T) {
	options := []string{"--cacert", "--cert", "--sni", "--via", "--timeout", "DNS", "firewall", "refused", "maxclients"}
	for _, c := range []struct {
		node inspect.NodeStatus
		want string
	}{
		{inspect.NodeStatus{}, ""},
		{inspect.NodeStatus{Connect: evidence.ConnectUnknownHost}, "DNS"},
		{inspect.NodeStatus{Connect: evidence.ConnectRefused}, "refused"},
		{inspect.NodeStatus{Connect: evidence.ConnectNoResponse}, "firewall"},
		{inspect.NodeStatus{Connect: evidence.ConnectTunnel}, "--via"},
		{inspect.NodeStatus{Connect: evidence.ConnectUntrusted}, "--cacert"},
		{inspect.NodeStatus{Connect: evidence.ConnectWrongName}, "--sni"},
		{inspect.NodeStatus{Connect: evidence.ConnectClientCertificate}, "--cert"},
		{inspect.NodeStatus{Connect: evidence.ConnectClosed}, "maxclients"},
		{inspect.NodeStatus{RepliesLate: true}, "--timeout"},
	} {
		c.node.State = inspect.NodeDown
		c.node.Error = "TLS: no such host: connection refused: timed out"
		got := string(stageAdvice(inspect.Target{}, &c.node))
		for _, option := range options {
			if strings.Contains(got, option) != (option == c.want) {
				t.Errorf("%+v: got %q, want advice with only %q", c.node, got, c.want)
			}
		}
	}
}

func TestAFullServerIsNotBlamedOnAccess(t *testing.T) {
	full := &inspect.NodeStatus{State: inspect.NodeDenied, Error: "HELLO: ERR max number of clients reached"}
	got := string(stageAdvice(inspect.Target{}, full))
	if !strings.Contains(got, "maxclients") || strings.Contains(got, "denied") {
		t.Error(got)
	}
}
