package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	// maxSentinels bounds the sentinels that a node connects to, whatever they say about each other.
	maxSentinels = 32
	// peerPause is how long a sentinel that is not in the URL is skipped after it could not be
	// connected to. Its address may be unreachable from here, and each attempt would delay a release.
	peerPause = 10 * time.Second
)

// sentinelView is what one sentinel says about the primary. The zero value stands for a sentinel that could not be
// queried.
type sentinelView struct {
	inURL, failingOver bool
	epoch              int64 // the primary's config-epoch, which rises with each failover; valid if replied
	replied            bool
	peers              []string
}

// FailingOver reports whether the primary is being replaced. Only the sentinel that leads a failover reports it, so all
// sentinels are queried: those in the URL, and the others that they name.
// The result stays true after the failover while only sentinels outside the URL know the new primary, since the node
// would still be sent to the old one. A sentinel that fails or denies the command is ignored.
func (n *Node) FailingOver(ctx context.Context) bool {
	if n.topology != Sentinel || n.borrowed {
		return false
	}

	asked := slices.Clone(n.target.addrs)
	views := make(chan sentinelView, len(asked)+maxSentinels)
	for _, addr := range asked {
		go func() { views <- n.viewOf(ctx, addr, true) }()
	}

	failingOver := false
	newest := make(map[bool]int64) // the greatest epoch of the sentinels in the URL (true) and the others (false)
	for received := 0; received < len(asked); received++ {
		v := <-views
		failingOver = failingOver || v.failingOver
		if v.replied {
			newest[v.inURL] = max(newest[v.inURL], v.epoch)
		}
		for _, addr := range v.peers {
			if !slices.Contains(asked, addr) && len(asked) < maxSentinels {
				asked = append(asked, addr)
				go func() { views <- n.viewOfPeer(ctx, addr) }()
			}
		}
	}

	ours, known := newest[true]
	return failingOver || known && newest[false] > ours
}

func (n *Node) viewOfPeer(ctx context.Context, addr string) sentinelView {
	n.mu.Lock()
	skipped := time.Since(n.unreachedPeers[addr]) < peerPause
	n.mu.Unlock()
	if skipped {
		return sentinelView{}
	}
	return n.viewOf(ctx, addr, false)
}

func (n *Node) viewOf(ctx context.Context, addr string, inURL bool) sentinelView {
	c, err := DriverOf(n).sentinel(addr)
	if err != nil {
		return sentinelView{}
	}

	ctx, cancel := context.WithTimeout(ctx, n.timeout+n.options.DialTimeout)
	defer cancel()
	pipe := c.Pipeline()
	primary := pipe.Do(ctx, "sentinel", "master", n.target.master)
	peers := redis.NewCmd(ctx)
	if inURL {
		peers = pipe.Do(ctx, "sentinel", "sentinels", n.target.master)
	}
	_, err = pipe.Exec(ctx)
	if stage, ok := errors.AsType[*StageError](err); ok && stage.Stage == Dial && !inURL {
		n.markUnreachable(addr)
	}

	fields := replyFields(primary.Val())
	v := sentinelView{inURL: inURL, failingOver: strings.Contains(fields["flags"], "failover_in_progress")}
	v.epoch, err = strconv.ParseInt(fields["config-epoch"], 10, 64)
	v.replied = err == nil

	list, _ := peers.Slice()
	for _, one := range list {
		peer := replyFields(one)
		if peer["ip"] != "" && !strings.Contains(peer["flags"], "s_down") {
			v.peers = append(v.peers, net.JoinHostPort(peer["ip"], peer["port"]))
		}
	}
	return v
}

func (n *Node) markUnreachable(addr string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.unreachedPeers == nil || len(n.unreachedPeers) >= maxSentinels {
		n.unreachedPeers = make(map[string]time.Time)
	}
	n.unreachedPeers[addr] = time.Now()
}

// replyFields reads the description of a server: an array of names and values in RESP2, a map in RESP3.
func replyFields(reply any) map[string]string {
	fields := make(map[string]string)
	switch r := reply.(type) {
	case []any:
		for i := 0; i+1 < len(r); i += 2 {
			fields[fmt.Sprint(r[i])] = fmt.Sprint(r[i+1])
		}
	case map[any]any:
		for name, value := range r {
			fields[fmt.Sprint(name)] = fmt.Sprint(value)
		}
	}
	return fields
}
