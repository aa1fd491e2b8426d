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

// FormerPrimaryInfo returns the INFO of an earlier primary that is now a replica. The sentinels identify it by its run
// ID, and no other replica is sent the credentials.
// The result is "" if there is no such replica or it does not reply. It is also "" for a node that is borrowed or has
// no sentinels.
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

// replicaWithRun queries the sentinels for the address of the replica with a run ID. mayLearn says that a sentinel does
// not know some replica's run ID yet, so a later query may succeed.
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
