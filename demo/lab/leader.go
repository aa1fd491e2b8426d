package lab

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net"
	"time"
)

// Leader names the member of [Etcd] or [ZooKeeper] that says it leads, "" if no member does.
func (l *Lab) Leader(ctx context.Context) string {
	for _, n := range l.nodes {
		if n.State() == Up && n.leads(ctx, l.kind) {
			return n.name
		}
	}
	return ""
}

func (n *Node) leads(ctx context.Context, kind Kind) bool {
	if kind == ZooKeeper {
		return bytes.Contains(n.ask(ctx, "srvr"), []byte("Mode: leader"))
	}
	return kind == Etcd && n.leadsEtcd(ctx)
}

func (n *Node) leadsEtcd(ctx context.Context) bool {
	reply := n.ask(ctx, "POST /v3/maintenance/status HTTP/1.0\r\nContent-Length: 2\r\n\r\n{}")
	_, body, _ := bytes.Cut(reply, []byte("\r\n\r\n"))
	var status struct {
		Leader string
		Header struct {
			Member string `json:"member_id"`
		}
	}
	return json.Unmarshal(body, &status) == nil && status.Leader != "" && status.Leader == status.Header.Member
}

// ask sends a request and returns what the member replies until it closes the connection, nil on failure.
func (n *Node) ask(ctx context.Context, question string) []byte {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp4", n.addr)
	if err != nil {
		return nil
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	_, _ = io.WriteString(conn, question)
	said, _ := io.ReadAll(io.LimitReader(conn, 1<<16))
	return said
}
