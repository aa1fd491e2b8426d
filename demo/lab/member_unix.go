//go:build unix

package lab

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"dlock/lockcore/oneline"
)

// member is the program of one node of etcd or ZooKeeper.
type member struct {
	*ensemble
	index int
}

func (s *site) newMember(name string, e *ensemble, index int) server {
	if e.kind == Postgres {
		return s.newPostgres(name, e)
	}
	return &process{site: s, program: member{e, index}, dir: filepath.Join(s.guard.dir, name)}
}

func (m member) name() string { return string(m.kind) }

func (m member) commandLine(dir string) ([]string, error) {
	if m.kind == Etcd {
		return slices.Concat(m.command, m.etcdArgs(dir), m.args), nil
	}
	config := filepath.Join(dir, "zoo.cfg")
	return append(slices.Clone(m.command), config), oneline.Join(
		os.WriteFile(config, []byte(m.zooKeeperConfig(dir)), 0o600),
		os.WriteFile(filepath.Join(dir, "myid"), fmt.Appendln(nil, m.index+1), 0o600))
}

// As with Redis, fsync is off: it would only matter if the machine crashed.
func (m member) etcdArgs(dir string) []string {
	peer := func(i int) string { return fmt.Sprintf("http://%s:%d", host, m.peers[2*i].Number) }
	var all []string
	for i, n := range m.nodes {
		all = append(all, n.name+"="+peer(i))
	}

	n := m.nodes[m.index]
	return []string{"--name", n.name, "--data-dir", filepath.Join(dir, "data"),
		"--listen-client-urls", "http://" + n.addr, "--advertise-client-urls", "http://" + n.addr,
		"--listen-peer-urls", peer(m.index), "--initial-advertise-peer-urls", peer(m.index),
		"--initial-cluster", strings.Join(all, ","),
		"--heartbeat-interval", "50", "--election-timeout", "500", "--pre-vote", "--auto-compaction-retention", "1m",
		"--unsafe-no-fsync", "--logger", "zap", "--log-level", "error"}
}

func (m member) zooKeeperConfig(dir string) string {
	lines := []string{
		"dataDir=" + dir, "clientPortAddress=" + host, fmt.Sprint("clientPort=", m.nodes[m.index].port.Number),
		"tickTime=100", "initLimit=200", "syncLimit=20", "maxSessionTimeout=600000", "maxClientCnxns=0",
		"forceSync=no", "preAllocSize=1024", "autopurge.purgeInterval=1", "admin.enableServer=false",
		"4lw.commands.whitelist=srvr,cons",
	}
	if len(m.nodes) > 1 {
		for i := range m.nodes {
			line := fmt.Sprintf("server.%d=%s:%d:%d", i+1, host, m.peers[2*i].Number, m.peers[2*i+1].Number)
			lines = append(lines, line)
		}
	}
	return strings.Join(append(lines, m.args...), "\n") + "\n"
}

// ready reports whether the member serves. Where too few others are up for that, it is enough that it listens.
func (m member) ready(ctx context.Context, _ *process, _ int) (bool, error) {
	dialer := net.Dialer{Timeout: answerLimit}
	conn, err := dialer.DialContext(ctx, "tcp4", m.nodes[m.index].addr)
	if err != nil {
		return false, nil
	}
	defer func() { _ = conn.Close() }()

	up := 1
	for _, n := range m.nodes {
		if n.State() == Up {
			up++
		}
	}
	if m.formed.Load() && up <= len(m.nodes)/2 {
		return true, nil
	}

	question := "srvr"
	serves := "Mode: "
	if m.kind == Etcd {
		question = "GET /health HTTP/1.0\r\n\r\n"
		serves = `"health":"true"`
	}
	// What fails here shows as a missing answer.
	_ = conn.SetDeadline(time.Now().Add(answerLimit))
	_, _ = io.WriteString(conn, question)
	said, _ := io.ReadAll(io.LimitReader(conn, 1<<16))
	return bytes.Contains(said, []byte(serves)), nil
}

// pace is slow, since ZooKeeper starts a thread for each readiness check.
func (member) pace() time.Duration { return 50 * time.Millisecond }
