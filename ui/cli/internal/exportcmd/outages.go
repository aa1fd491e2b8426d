package exportcmd

import (
	"cmp"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/problemlog"
	"dlock/ui/internal/text"
)

// longestCause bounds the part of a line that a server chooses.
const longestCause = 300

// newOutageLog adds to a node's error the option that may cure it.
func newOutageLog(f *cmdutil.Factory, deployment string) *problemlog.Outages {
	return problemlog.NewOutages(f.Stderr, deployment, func(n inspect.NodeStatus) string {
		cause := string(text.CleanMax(cmdutil.WithOptionHint(cmp.Or(n.Error, "no reply")), longestCause))
		if n.RepliesLate {
			cause += "; if the server is only slow, raise --timeout"
		}
		return cause + f.NoNodeHint()
	})
}
