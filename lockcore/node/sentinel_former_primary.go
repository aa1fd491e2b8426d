package node

import (
	"context"
	"net"
	"strings"
	"time"
)

const (
	// runIDPatience is how long a sentinel may take after a failover to learn its replicas' run IDs again.
	runIDPatience = time.Second
	runIDPause    = 20 * time.Millisecond
)

// FormerPrimaryInfo returns the INFO of the replica that the sentinels know by the run ID of an earlier primary.
// No other replica gets the login. The result is "" if there is none, if it does not reply, and for a node
// that is borrowed or has no sentinels.
func (n *Node) FormerPrimaryInfo(ctx context.Context, run string) string {
	if n.topology != Sentinel || n.borrowed || run == "" {
		return ""
	}

	for began := time.Now(); ; time.Sleep(runIDPause) {
		addr, mayLearn := n.replicaWithRun(ctx, run)
		if addr != "" {
			return n.infoAt(ctx, addr)
		}
		if !mayLearn || time.Since(began) > runIDPatience {
			return ""
		}
	}
}

// replicaWithRun asks the sentinels. mayLearn reports that one has yet to identify a server.
func (n *Node) replicaWithRun(ctx context.Context, run string) (addr string, mayLearn bool) {
	answers := n.askEachSentinel(ctx, "replicas")
	for range n.target.addrs {
		replicas, _ := (<-answers).reply.([]any)
		for _, one := range replicas {
			replica := replyFields(one)
			if strings.Contains(replica["flags"], "s_down") {
				continue
			}
			if replica["runid"] == run {
				return net.JoinHostPort(replica["ip"], replica["port"]), false
			}
			mayLearn = mayLearn || replica["runid"] == ""
		}
	}
	return "", mayLearn
}

func (n *Node) infoAt(ctx context.Context, addr string) string {
	server, err := n.Server(addr)
	if err != nil {
		return ""
	}
	return server.Client().Info(ctx).Val()
}
