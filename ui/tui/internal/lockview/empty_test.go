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
