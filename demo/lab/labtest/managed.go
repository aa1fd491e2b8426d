package labtest

import (
	"crypto/tls"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
)

// OperatorConfig is the name under which a test can use CONFIG on the servers of [StartManaged].
const OperatorConfig = "operator-config"

// Managed is an emulated managed Redis.
type Managed struct {
	// URL is rediss://HOST:PORT, also for a cluster, and CAFile has the CA in PEM form.
	URL, CAFile string
	TLS         *tls.Config // trusts that CA
	// Lab has the servers, which the test itself reaches without TLS.
	Lab *lab.Lab
}

// StartManaged starts a server, or a cluster of several shards, as services run them: with TLS,
// without CONFIG and the removed commands, and with a maxmemory of 250 MB and volatile-lru.
func StartManaged(t testing.TB, shards int, removed ...string) Managed {
	t.Helper()
	args := []string{
		"--maxmemory", "250mb", "--maxmemory-policy", "volatile-lru", "--rename-command", "CONFIG", OperatorConfig,
	}
	for _, command := range removed {
		args = append(args, "--rename-command", command, "")
	}

	ca := NewAuthority(t)
	m := Managed{CAFile: filepath.Join(t.TempDir(), "ca.pem"), TLS: &tls.Config{RootCAs: ca.Pool()}}
	must(t, os.WriteFile(m.CAFile, ca.PEM, 0o600))
	pair, err := tls.X509KeyPair(ca.Issue(t, "127.0.0.1", time.Hour))
	must(t, err)

	if shards == 1 {
		m.Lab = Start(t, lab.Config{Nodes: 1, Kind: lab.Process, Args: args})
	} else {
		m.Lab = startCluster(t, shards, 0, OperatorConfig, args).Lab
	}

	for _, n := range m.Lab.Nodes() {
		addr := TLSFront(t, &tls.Config{Certificates: []tls.Certificate{pair}}, n.Addr())
		m.URL = "rediss://" + addr
		_, port, _ := net.SplitHostPort(addr)
		must(t, Client(t, n).Do(t.Context(), OperatorConfig, "set", "cluster-announce-port", port).Err())
		for _, other := range m.Lab.Nodes() {
			c := Client(t, other)
			Eventually(t, "the shard's TLS port to be known", func() bool {
				return shards == 1 || strings.Contains(c.ClusterNodes(t.Context()).Val(), addr+"@")
			})
		}
	}
	return m
}

// WithIdleTimeout runs do while the servers close connections that are idle for a second. The timeout
// is off otherwise, since on a busy machine a pause that long can fall between any two commands.
func (m Managed) WithIdleTimeout(t testing.TB, do func()) {
	t.Helper()
	set := func(seconds int) {
		for _, n := range m.Lab.Nodes() {
			c := Client(t, n)
			Eventually(t, "the idle timeout to be set", func() bool {
				return c.Do(t.Context(), OperatorConfig, "set", "timeout", seconds).Err() == nil
			})
			_ = c.Close()
		}
	}
	set(1)
	defer set(0)
	do()
}
