package zookeeper

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/access"
	"dlock/inspect/store"
	"dlock/lockcore/testdata/leaktest"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// contended starts a server with the locks of testdata/contend.py.
func contended(t *testing.T) *lab.Node {
	labtest.Need(t, lab.ZooKeeper) // first, since the python3 of a Mac may only offer to install itself
	pythons := []string{"/usr/bin/python3", "python3"}
	at := slices.IndexFunc(pythons, func(p string) bool { return exec.CommandContext(t.Context(), p, "-c", "import kazoo").Run() == nil })
	if at < 0 {
		labtest.SkipFor(t, lab.ZooKeeper, errors.New("kazoo is not installed; apt install python3-kazoo"))
	}
	n := labtest.Start(t, lab.Config{Kind: lab.ZooKeeper, Nodes: 1}).Nodes()[0]
	script, err := os.ReadFile("testdata/contend.py") // Go's test cache does not see what Python reads
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), pythons[at], "-c", string(script), n.Addr())
	cmd.Stderr = t.Output()
	_, err = cmd.StdinPipe()
	must(t, err)
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	_, err = bufio.NewReader(out).ReadString('\n')
	must(t, err)
	return n
}

func open(t *testing.T, url string, o access.Options, match ...string) *inspect.Inspector {
	o.Timeout, o.DialTimeout = cmp.Or(o.Timeout, labtest.Patience), cmp.Or(o.Timeout, labtest.Patience)
	s, err := Open(url, o)
	must(t, err)
	t.Cleanup(s.Close)
	return inspect.Open([]store.Server{s}, inspect.Config{Match: match})
}

func summary(l *inspect.Lock) string {
	var holders, waiters []string
	for _, o := range l.Holders() {
		holders = append(holders, o.Name)
	}
	for _, w := range l.WaiterList {
		waiters = append(waiters, w.Owner)
	}
	slices.Sort(holders)
	return fmt.Sprintf("%s %s %s %v %v", l.ID.Key, l.Library, l.Kind, holders, waiters)
}

func TestOnAServer(t *testing.T) {
	n := contended(t)
	t.Run("recipes", func(t *testing.T) { recipes(t, n) })
	t.Run("what is seen", func(t *testing.T) { seen(t, n) })
	t.Run("other programs", func(t *testing.T) { otherPrograms(t, n) })
	t.Run("a server that comes back empty", func(t *testing.T) {
		// A server that is starting may accept a connection and never greet. The time limit ends that wait.
		in := open(t, n.URL()+"/kazoo", access.Options{Timeout: 2 * time.Second})
		labtest.Eventually(t, "the locks", func() bool { snap, _ := in.Look(t.Context()); return len(snap.Locks) > 0 })
		must(t, n.Kill())
		if snap, _ := in.Look(t.Context()); snap.Complete {
			t.Errorf("%+v", snap)
		}
		must(t, n.Restart(t.Context(), true))
		labtest.Eventually(t, "an empty list", func() bool { snap, _ := in.Look(t.Context()); return snap.Complete && len(snap.Locks) == 0 })
	})
}

func recipes(t *testing.T, n *lab.Node) {
	snap, err := open(t, "zk://look:s3cret@"+n.Addr(), access.Options{}).Look(t.Context())
	must(t, err)
	var got []string
	for _, l := range snap.Locks {
		got = append(got, summary(l))
		_, err := inspect.PlanRelease(*l, l.Owners[0].Token)
		if err == nil || l.Library != "patroni" && !strings.Contains(err.Error(), "two holders") {
			t.Errorf("release of %s: %v", l.ID.Key, err)
		}
		old := *l
		old.Flags = []inspect.Flag{inspect.Stuck}
		if blocks := l.Waiters.Value > 0 && l.Kind != "election"; old.Blocking() != blocks || l.LongAwaited(snap.At.Add(time.Hour)) != blocks {
			t.Errorf("%s, when it is old: blocking is not %v", l.ID.Key, blocks)
		}
		if left := l.ID.Key == "/left"; l.Has(inspect.NoExpiry) != left || (l.Owners[0].Host == "127.0.0.1") == left {
			t.Errorf("%+v", l)
		}
	}
	want := []string{
		"/curator/leader curator election [ann] [bob]",
		"/curator/locks curator mutex [ann] [bob]",
		"/curator/pool curator semaphore [ann] [bob cy]",
		"/curator/rw curator read-write [ann] [bob]",
		"/kazoo/mutex kazoo mutex [ann] [bob cy]",
		"/kazoo/pool kazoo semaphore [ann bob] [cy]",
		"/kazoo/rw kazoo read-write [ann bob] [cy dee]",
		"/left unknown mutex [ann] []",
		"/private kazoo mutex [ann] []",
		"/service/db/leader patroni election [pg1] []",
	}
	slices.Sort(got)
	if !slices.Equal(got, want) || !snap.Complete {
		t.Errorf("complete: %v\n%s", snap.Complete, strings.Join(got, "\n"))
	}
}

func seen(t *testing.T, n *lab.Node) {
	ca := labtest.NewAuthority(t)
	pair, err := tls.X509KeyPair(ca.Issue(t, "two.invalid", time.Hour))
	must(t, err)
	front := labtest.TLSFront(t, &tls.Config{Certificates: []tls.Certificate{pair}}, n.Addr())
	tunnel := access.Options{TLS: &tls.Config{RootCAs: ca.Pool()}, Dial: func(ctx context.Context, network, addr string) (net.Conn, error) {
		if addr != "two.invalid:2181" {
			return nil, errors.New("down")
		}
		return new(net.Dialer).DialContext(ctx, network, front)
	}}
	for _, c := range []struct {
		url, match string
		options    access.Options
		locks      int
		complete   bool
	}{
		{url: n.URL(), match: "*", locks: 9},
		{url: n.URL(), match: "/curator/l*", locks: 2, complete: true},
		{url: n.URL(), match: "/curator/pool", locks: 1, complete: true},
		{url: "zks://one.invalid,two.invalid/kazoo", match: "*", options: tunnel, locks: 3, complete: true},
	} {
		if snap, err := open(t, c.url, c.options, c.match).Look(t.Context()); err != nil || len(snap.Locks) != c.locks || snap.Complete != c.complete {
			t.Errorf("%s %s: %+v, %v", c.url, c.match, snap, err)
		}
	}
	for _, name := range []string{"/private", "kazoo/mutex", "/kazoo/mutex/", "/left/lock-0000000000"} {
		if snap, _ := open(t, n.URL(), access.Options{}).Get(t.Context(), name); len(snap.Locks) != 1 || snap.Locks[0].State != inspect.Unknown {
			t.Errorf("%s is called free: %+v", name, snap)
		}
	}
}
