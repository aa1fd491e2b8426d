package node

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"strconv"
	"strings"
	"time"
)

// Identity tells apart the servers that one address leads to at different times.
type Identity struct {
	// Run is the run ID, which changes with each start. Histories has the replication IDs (master_replid and
	// master_replid2). A replica has one of these IDs in common with its primary, even after it has been promoted.
	Run       string
	Histories []string
	// Setup is the server's own port and the path of its config file. Unlike Run, it stays the same after a restart.
	Setup  string
	Uptime time.Duration
}

// ErrNoIdentity is returned by [Node.Identify] for a server or proxy whose INFO lacks a run ID.
var ErrNoIdentity = errors.New("INFO does not identify the server")

// MayBeForwarded reports whether the node is one server at a loopback address. That may be a forwarded port, which can
// lead to another server the next time.
func (n *Node) MayBeForwarded() bool {
	if n.topology != Single || n.target.network != "tcp" || n.options.Via != nil {
		return false
	}
	host, _, _ := net.SplitHostPort(n.target.addrs[0])
	return isLoopback(host)
}

// Identify queries a single server with INFO.
func (n *Node) Identify(ctx context.Context) (id Identity, err error) {
	pipe := n.Client().Pipeline()
	server := pipe.Do(ctx, "info", "server")
	replication := pipe.Do(ctx, "info", "replication")
	_, err = pipe.Exec(ctx)

	fields := make(map[string]string)
	for _, section := range []interface{ Text() (string, error) }{server, replication} {
		text, _ := section.Text() // the pipeline has already returned any error, in err
		maps.Insert(fields, InfoFields(text))
	}

	seconds, bad := strconv.ParseInt(fields["uptime_in_seconds"], 10, 32)
	if fields["run_id"] == "" || bad != nil {
		return id, cmp.Or(err, ErrNoIdentity)
	}

	id = Identity{
		Run:    fields["run_id"],
		Setup:  fields["tcp_port"] + " " + fields["config_file"],
		Uptime: time.Duration(seconds) * time.Second,
	}
	for _, history := range []string{fields["master_replid"], fields["master_replid2"]} {
		if strings.Trim(history, "0") != "" {
			id.Histories = append(id.Histories, history)
		}
	}
	return id, nil
}
