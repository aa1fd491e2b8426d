package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/access"
	"dlock/inspect/dialect"
	"dlock/inspect/internal/ensemble"
	"dlock/inspect/store"
	"dlock/lockcore/consensus"
	"dlock/lockcore/node"
	"dlock/lockcore/testdata/leaktest"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

// rig is an etcd of a test's own.
type rig struct {
	*testing.T
	node   *lab.Node
	client *consensus.Etcd
	in     *inspect.Inspector
}

func newRig(t *testing.T) *rig {
	t.Parallel()
	_, err := exec.LookPath("etcdctl")
	labtest.SkipFor(t, lab.Etcd, err)
	r := &rig{T: t, node: labtest.Start(t, lab.Config{Kind: lab.Etcd, Nodes: 1, Args: []string{"--bcrypt-cost", "4"}}).Nodes()[0]}
	r.client, err = consensus.OpenEtcd(r.node.URL(), node.Options{Timeout: labtest.Patience, DialTimeout: labtest.Patience})
	r.must(err)
	t.Cleanup(func() { r.must(r.client.Close()) })
	r.in = r.open(r.node.URL(), access.Options{})
	return r
}

func (r *rig) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *rig) open(url string, o access.Options, match ...string) *inspect.Inspector {
	o.Timeout, o.DialTimeout = labtest.Patience, labtest.Patience
	s, err := Open(url, o)
	r.must(err)
	r.Cleanup(s.Close)
	return inspect.Open([]store.Server{s}, inspect.Config{Match: match})
}

func (r *rig) command(line string) *exec.Cmd {
	return exec.CommandContext(r.Context(), "etcdctl", strings.Fields("--dial-timeout 90s --command-timeout 90s --endpoints "+r.node.Addr()+" "+line)...)
}

func (r *rig) ctl(lines ...string) {
	r.Helper()
	for _, line := range lines {
		if out, err := r.command(line).CombinedOutput(); err != nil {
			r.Fatalf("%s: %v: %s", line, err, out)
		}
	}
}

// join starts etcdctl, and returns the lock when so many wait for it.
func (r *rig) join(line string, waiters int) (l *inspect.Lock) {
	cmd := r.command(line)
	r.must(cmd.Start())
	r.Cleanup(func() { _ = cmd.Wait() })
	labtest.Eventually(r, line, func() bool {
		l = r.get(r.in, strings.Fields(line)[1])
		return l.State == inspect.Held && l.Waiters == inspect.Known(waiters)
	})
	return l
}

func (r *rig) get(in *inspect.Inspector, name string) *inspect.Lock {
	snap, err := in.Get(r.Context(), name)
	r.must(err)
	if len(snap.Locks) == 0 {
		return &inspect.Lock{}
	}
	return snap.Locks[0]
}

// hold takes locks with one new lease.
func (r *rig) hold(names ...string) (lease int64, last consensus.Hold) {
	lease, _, err := r.client.Grant(r.Context(), time.Hour)
	r.must(err)
	for _, name := range names {
		last, err = r.client.Lock(r.Context(), name, lease)
		r.must(err)
	}
	return lease, last
}

func (r *rig) plan(name string) inspect.Plan {
	l := r.get(r.in, name)
	p, err := inspect.PlanRelease(*l, l.Owners[0].Token)
	r.must(err)
	return p
}

func (r *rig) execute(in *inspect.Inspector, p inspect.Plan, want inspect.Outcome) {
	r.Helper()
	if got := in.Execute(r.Context(), p, false); got.Outcome != want {
		r.Fatalf("%s, want %s: %+v", got.Outcome, want, got.Nodes)
	}
}

func TestLocksOfEtcdctl(t *testing.T) {
	r := newRig(t)
	r.join("elect billing ann", 0)
	r.join("elect billing bob", 1)
	l := r.join("elect billing cy", 2)
	if l.Kind != dialect.Election || l.Owners[0].Name != "ann" || !l.Fence.Known || l.Expiry.At.IsZero() {
		t.Errorf("%+v", l)
	}
	p := r.plan("billing")
	r.execute(r.in, p, inspect.OutReleased)
	r.execute(r.in, p, inspect.OutChanged)
	if next := r.get(r.in, "billing"); next.Owners[0].Name != "bob" || next.Waiters.Value != 1 || next.Fence.Value <= l.Fence.Value {
		t.Errorf("%+v", next)
	}

	r.join("lock jobs/mail --ttl 600", 0)
	if l := r.join("lock jobs --ttl 600", 1); len(l.Owners) > 0 || l.Findings[0].ID != "key-in-the-way" {
		t.Errorf("a waiter for a lock with a longer name: %+v", l)
	}

	lease, _ := r.hold()
	put := fmt.Sprintf("put --lease %x ", lease)
	r.ctl("put data/1f x", put+"services/web x", put+"/service/db/leader pg1", put+fmt.Sprintf("ks/locks/%d x", lease))
	snap, err := r.in.Look(t.Context())
	var got []string
	for _, l := range snap.Locks {
		got = append(got, l.ID.Key+" "+l.Library)
	}
	slices.Sort(got)
	if err != nil || !snap.Complete || strings.Join(got, ",") != "/service/db/leader patroni,billing etcd,jobs etcd,jobs/mail etcd,ks/locks vitess" {
		t.Errorf("%q, %v", got, err)
	}
	if l := r.get(r.in, "/service/db/leader"); l.Told.Refusal != ensemble.PatroniRefusal || r.get(r.in, "services/web").State != inspect.Unknown {
		t.Errorf("Patroni is released, or a key with a lease is called free: %+v", l)
	}
}

func TestAReleaseEndsOnlyWhatWasShown(t *testing.T) {
	r := newRig(t)
	lease, h := r.hold("a")
	p := r.plan("a")
	r.must(r.client.Unlock(t.Context(), h))
	r.execute(r.in, p, inspect.OutAlreadyGone)
	_, err := r.client.Lock(t.Context(), "a", lease)
	r.must(err)
	r.execute(r.in, p, inspect.OutChanged) // the same key, another grant

	p = r.plan("a")
	r.execute(r.open(r.node.URL(), access.Options{ReadOnly: true}), p, inspect.OutRefused)
	more, err := r.client.Lock(t.Context(), "b", lease)
	r.must(err)
	r.execute(r.in, p, inspect.OutRefused)
	r.must(r.client.KeepAlive(t.Context(), lease))

	p = r.plan("a")
	r.execute(r.in, p, inspect.OutReleased)
	if err := r.client.KeepAlive(t.Context(), lease); !errors.Is(err, consensus.ErrGone) || !slices.Equal(p.Also, []string{more.Key}) {
		t.Errorf("the holder is told %v, and the plan showed %q", err, p.Also)
	}
}

func TestMoreThanABatchAndAPage(t *testing.T) {
	r := newRig(t)
	r.join("elect top ann", 0)
	var names []string
	for n := range 130 {
		names = append(names, fmt.Sprint("top/-", n))
	}
	r.hold(names...)
	snap, err := r.in.Look(t.Context())
	if top := r.get(r.in, "top"); err != nil || len(snap.Locks) != 131 || top.Owners[0].Name != "ann" || top.Waiters.Value != 0 {
		t.Errorf("%d locks, %v, %+v", len(snap.Locks), err, top)
	}
}

func TestUsers(t *testing.T) {
	r := newRig(t)
	r.hold("own:a")
	r.hold("own:b", "other")
	p := r.plan("own:a")
	r.ctl("user add root:r", "user grant-role root root", "user add look:s3cret", "role add look",
		"role grant-permission look --prefix read own:", "user grant-role look look", "auth enable")
	for login, want := range map[string]string{"": "requires a user", "look:bad@": "wrong password", "look:s3cret@": "--match"} {
		snap, err := r.open("etcd://"+login+r.node.Addr(), access.Options{}).Look(t.Context())
		if all := fmt.Sprintf("%+v %v", snap, err); snap.Complete || !strings.Contains(all, want) || strings.Contains(all, "s3cret") {
			t.Errorf("%s: %s", login, all)
		}
	}
	password := "s3cret"
	in := r.open(r.node.URL(), access.Options{User: "look", Password: func(context.Context) (string, error) { return password, nil }}, "own:*")
	if snap, err := in.Look(t.Context()); err != nil || !snap.Complete || len(snap.Locks) != 2 {
		t.Fatalf("%+v, %v", snap, err)
	}
	password = "other"
	r.ctl("--user root:r user delete look", "--user root:r user add look:other", "--user root:r user grant-role look look")
	l := r.get(in, "own:b")
	// Older servers tell anybody the keys of a lease.
	if findings := fmt.Sprint(l.Findings); !strings.Contains(findings, "cannot see") && !strings.Contains(findings, "attached to other/") ||
		r.get(in, "other").State != inspect.Unknown {
		t.Errorf("%+v", l)
	}
	r.execute(in, p, inspect.OutRefused)
	r.execute(r.open("etcd://root:r@"+r.node.Addr(), access.Options{}), p, inspect.OutReleased)
}

func TestTLSThroughATunnelToTheSecondMember(t *testing.T) {
	r := newRig(t)
	r.hold("a")
	ca := labtest.NewAuthority(t)
	pair, err := tls.X509KeyPair(ca.Issue(t, "two.invalid", time.Hour))
	r.must(err)
	front := labtest.TLSFront(t, &tls.Config{Certificates: []tls.Certificate{pair}}, r.node.Addr())
	o := access.Options{Dial: func(ctx context.Context, network, addr string) (net.Conn, error) {
		if addr != "two.invalid:2379" {
			return nil, errors.New("down")
		}
		return new(net.Dialer).DialContext(ctx, network, front)
	}}
	const url = "etcds://one.invalid,two.invalid"
	if snap, err := r.open(url, o).Look(t.Context()); !strings.Contains(fmt.Sprint(snap, err), "not signed") {
		t.Errorf("%+v, %v", snap, err)
	}
	o.TLS = &tls.Config{RootCAs: ca.Pool()}
	if l := r.get(r.open(url, o), "a"); l.State != inspect.Held {
		t.Errorf("%+v", l)
	}
}
