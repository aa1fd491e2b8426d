package lab

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dlock/lockcore/locktest/port"
	"dlock/lockcore/oneline"
)

// The kinds whose nodes are the members of one store, which works while a majority of them is
// up. A lab of these has three nodes unless [Config] says otherwise, and one address, [Lab.URL].
// Config.Args are arguments of etcd, or lines of ZooKeeper's configuration.
const (
	Etcd      Kind = "etcd"
	ZooKeeper Kind = "zookeeper"
)

// memberStartLimit is startLimit for members: Java starts slowly, and then there is an election.
const memberStartLimit = 90 * time.Second

// ErrNoWipe is why a member of etcd is not restarted empty.
var ErrNoWipe = errors.New("an etcd member that has lost its data cannot rejoin the cluster; restart it with its data")

// ensemble is what the members of etcd or ZooKeeper know of each other.
type ensemble struct {
	kind    Kind
	command []string
	args    []string
	nodes   []*Node
	peers   []*port.Port // two for each node, on which the members speak to each other
	formed  atomic.Bool  // all members have served

	password string // of [Postgres], which is an ensemble of one
}

// Installed returns nil if nodes of the kind [Postgres], [Etcd] or [ZooKeeper] can be run here, and
// otherwise says what to install.
func Installed(kind Kind) error {
	_, err := memberCommand(kind)
	return err
}

func memberCommand(kind Kind) ([]string, error) {
	if kind == Postgres {
		return postgresPrograms()
	}
	if kind == Etcd {
		path, err := exec.LookPath("etcd")
		if err != nil {
			return nil, errors.New("etcd not found in PATH; apt install etcd-server, or brew install etcd")
		}
		return []string{path}, nil
	}

	java, err := exec.LookPath("java")
	jars := zooKeeperJars()
	if err != nil || jars == "" {
		return nil, errors.New("ZooKeeper or java is not installed; " +
			"apt install zookeeper, brew install zookeeper, or set ZOOKEEPER_HOME")
	}
	return []string{java, "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData",
		"-cp", jars, "org.apache.zookeeper.server.quorum.QuorumPeerMain"}, nil
}

// zooKeeperJars finds the class path of Apache's archive, of Homebrew's package or of Debian's.
func zooKeeperJars() string {
	dirs := []string{"/opt/homebrew/opt/zookeeper/libexec", "/usr/local/opt/zookeeper/libexec"}
	if home := os.Getenv("ZOOKEEPER_HOME"); home != "" {
		lib, _ := filepath.Abs(filepath.Join(home, "lib"))
		dirs = []string{lib}
	}
	for _, dir := range dirs {
		if jars, _ := filepath.Glob(filepath.Join(dir, "zookeeper*.jar")); len(jars) > 0 {
			return filepath.Join(dir, "*")
		}
	}
	const debian = "/usr/share/java/zookeeper.jar" // names the others itself
	if _, err := os.Stat(debian); err != nil {
		return ""
	}
	return debian
}

// startEnsemble starts all members at once, since none serves alone.
func (l *Lab) startEnsemble(ctx context.Context, c Config) (*Lab, error) {
	if err := l.placeMembers(c); err != nil {
		return nil, oneline.Join(err, l.Close())
	}

	tooSlow := fmt.Errorf("%s did not respond within %v", c.Kind, memberStartLimit)
	ctx, cancel := context.WithTimeoutCause(ctx, memberStartLimit, tooSlow)
	defer cancel()
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)

	var wg sync.WaitGroup
	for _, n := range l.nodes {
		wg.Go(func() {
			if err := n.do("started", func() error { return n.comeBack(ctx, true) }); err != nil {
				giveUp(err)
			}
		})
	}
	wg.Wait()
	if err := context.Cause(ctx); err != nil {
		return nil, oneline.Join(err, l.Close())
	}
	l.ensemble.formed.Store(true)
	return l, nil
}

// placeMembers gives each member its ports, which the others must know before they start.
func (l *Lab) placeMembers(c Config) error {
	command, err := memberCommand(c.Kind)
	if err != nil {
		return err
	}
	e := &ensemble{kind: c.Kind, command: command, args: c.Args, nodes: l.nodes, password: rand.Text()}
	l.ensemble = e
	if l.site, err = openSite(command[0], nil); err != nil {
		return err
	}

	for range 2 * len(l.nodes) {
		p, err := port.Reserve()
		if err != nil {
			return err
		}
		e.peers = append(e.peers, p)
	}

	for i := range l.nodes {
		p, err := port.Reserve()
		if err != nil {
			return err
		}
		name := c.Prefix + strconv.Itoa(i+1)
		l.nodes[i] = &Node{
			name: name, addr: net.JoinHostPort(host, strconv.Itoa(p.Number)), life: l.life, port: p,
			turn: make(chan struct{}, 1), ensemble: e, server: l.site.newMember(name, e, i),
		}
	}
	return nil
}

func (e *ensemble) scheme() string {
	if e.kind == Etcd {
		return "etcd://"
	}
	return "zk://"
}

// URL names all members of [Etcd] or [ZooKeeper]. It is empty for Redis, whose nodes are independent.
func (l *Lab) URL() string {
	if l.ensemble == nil {
		return ""
	}
	if l.kind == Postgres {
		return l.nodes[0].URL()
	}
	var addrs []string
	for _, n := range l.nodes {
		addrs = append(addrs, n.addr)
	}
	return l.ensemble.scheme() + strings.Join(addrs, ",")
}
