package lockview

import (
	"strings"
	"testing"

	"dlock/inspect"
)

func TestAdviceNamesTheStageThatFailed(t *testing.T) {
	for failure, want := range map[string]string{
		"the server's certificate is not valid for db.example; specify the correct server name": "--sni",
		"the server's certificate is not signed by a trusted authority; specify its CA file":    "--cacert",
		"lookup tls.example: no such host": "DNS",
	} {
		if got := stageAdvice(inspect.Target{}, &inspect.NodeStatus{State: inspect.NodeDown, Error: failure}); !strings.Contains(string(got), want) {
			t.Errorf("%s: got %q, want advice with %s", failure, got, want)
		}
	}
}

func TestOnlyAnUnknownHostGetsAdviceOnDNS(t *testing.T) {
	for failure, want := range map[string]bool{
		"dial: host name not found":                                      true,
		"ssh: Could not resolve hostname bastion":                        true,
		"password: the command failed: unknown username":                 false,
		"sentinel lookup: no sentinel monitors a primary with this name": false,
		"sentinel lookup: dial: connection refused":                      false,
	} {
		got := stageAdvice(inspect.Target{}, &inspect.NodeStatus{State: inspect.NodeDown, Error: failure})
		if strings.Contains(string(got), "DNS") != want {
			t.Errorf("%s: %s", failure, got)
		}
	}
}

func TestASlowServerIsNotBlamedOnAFirewall(t *testing.T) {
	for reason, want := range map[string]string{
		"HELLO: timed out": "--timeout", "timed out": "--timeout", "connect: connection timeout": "firewall", "no route to host": "firewall",
		"TLS: timed out (the port may not use TLS)": "rediss://",
	} {
		got := stageAdvice(inspect.Target{}, &inspect.NodeStatus{State: inspect.NodeDown, Error: reason, RepliesLate: want == "--timeout"})
		if !strings.Contains(string(got), want) {
			t.Errorf("%s: %s", reason, got)
		}
	}
}

func TestAFullServerIsNotBlamedOnAccessOrOnlyOnTLS(t *testing.T) {
	for reason, state := range map[string]inspect.NodeState{
		"HELLO: ERR max number of clients reached":         inspect.NodeDenied,
		"TLS: connection closed by the server or a tunnel": inspect.NodeDown,
	} {
		got := string(stageAdvice(inspect.Target{}, &inspect.NodeStatus{State: state, Error: reason}))
		if !strings.Contains(got, "maxclients") || strings.Contains(got, "denied") {
			t.Errorf("%s: %s", reason, got)
		}
	}
}
