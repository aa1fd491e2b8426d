package lockcore_test

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
	"dlock/lockcore/testdata/leaktest"
)

func TestMain(m *testing.M) {
	labtest.SideBySide(4)
	if labtest.Quick() {
		labtest.SideBySide(12) // tests on fake time compute while those on real time wait
	}
	debug.SetGCPercent(400) // the Lua of embedded nodes makes much garbage
	labtest.PropertyChecks()
	leaktest.Main(m)
}

// deployment is a lab with everything a test needs to look at it.
type deployment struct {
	t     testing.TB
	lab   *lab.Lab
	nodes []*node.Node
}

// onEach runs a test on n nodes of each kind.
func onEach(t *testing.T, n int, test func(t *testing.T, d *deployment)) {
	onEachWithTimeout(t, n, patient, test)
}

// onEachStallProof is onEach for [deployment.stallProofLocker].
func onEachStallProof(t *testing.T, n int, test func(t *testing.T, d *deployment)) {
	onEachWithTimeout(t, n, stallTimeout, test)
}

func onEachWithTimeout(t *testing.T, n int, timeout time.Duration, test func(t *testing.T, d *deployment)) {
	for _, kind := range labtest.Kinds() {
		t.Run(string(kind), func(t *testing.T) { test(t, deployWithTimeout(t, kind, n, timeout)) })
	}
}

func deploy(t testing.TB, kind lab.Kind, n int) *deployment {
	t.Helper()
	return deployWithTimeout(t, kind, n, patient)
}

func deployWithTimeout(t testing.TB, kind lab.Kind, n int, timeout time.Duration) *deployment {
	t.Helper()
	l := labtest.Start(t, lab.Config{Nodes: n, Kind: kind})
	nodes, err := node.OpenAll(l.URLs(), node.Options{Timeout: timeout, DialTimeout: 10 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { node.CloseAll(nodes) })
	return &deployment{t: t, lab: l, nodes: nodes}
}

// patient makes timeouts long enough for a loaded test machine, where
// an answer that is merely late must not be taken for a dead node. Tests about
// nodes that hang set a short one.
const patient = 2 * time.Second

func (d *deployment) locker(opts ...lockcore.Option) *lockcore.Locker {
	d.t.Helper()
	usual := []lockcore.Option{lockcore.WithNodeTimeout(patient), lockcore.WithOwner("tester:1"), onNew(d.nodes[0].Topology())}
	l, err := lockcore.New(d.nodes, append(usual, opts...)...)
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(func() { l.Close() })
	return l
}

// onNew spares a test the first 30 s of a cluster. cluster_quarantine_test.go tests those.
func onNew(topology node.Topology) lockcore.Option {
	if topology == node.Cluster {
		return trusting
	}
	return nil
}

// stallTimeout takes the place of patient where no node hangs and a timeout would fail the
// test: the test process itself may stall.
const stallTimeout = 30 * time.Second

const stallProofTTL = 10 * time.Minute

// stallProofLocker is for nodes that were opened with stallTimeout. No stall makes its
// requests time out, its leases expire, or its rounds too slow for a long lease.
func (d *deployment) stallProofLocker(opts ...lockcore.Option) *lockcore.Locker {
	d.t.Helper()
	return d.locker(append([]lockcore.Option{
		lockcore.WithNodeTimeout(stallTimeout), lockcore.WithWait(labtest.Patience), lockcore.WithTTL(stallProofTTL), lockcore.WithBrief(stallProofTTL),
	}, opts...)...)
}

func (d *deployment) acquire(l *lockcore.Locker, resource string, opts ...lockcore.Option) *lockcore.Lock {
	d.t.Helper()
	k, err := l.Acquire(context.Background(), resource, opts...)
	if err != nil {
		d.t.Fatal(err)
	}
	return k
}

// stored is what each node has under a key, "" for nothing and "?" for a node
// that does not answer.
func (d *deployment) stored(key string) []string {
	d.t.Helper()
	out := make([]string, len(d.nodes))
	for i, n := range d.nodes {
		if d.lab != nil && d.lab.Nodes()[i].State() != lab.Up {
			out[i] = "?"
			continue
		}
		v, err := n.Client().Get(context.Background(), key).Result()
		if err != nil && err != redis.Nil {
			d.t.Fatalf("%s: %v", n.Name(), err)
		}
		out[i] = v
	}
	return out
}

func (d *deployment) count(key, value string) int {
	n := 0
	for _, v := range d.stored(key) {
		if v == value {
			n++
		}
	}
	return n
}

// do sends one command to each of the nodes with the given indexes.
func (d *deployment) do(nodes []int, args ...any) {
	d.t.Helper()
	for _, i := range nodes {
		if err := d.nodes[i].Client().Do(context.Background(), args...).Err(); err != nil && err != redis.Nil {
			d.t.Fatalf("%s: %v: %v", d.nodes[i].Name(), args, err)
		}
	}
}

// setFence makes a fencing token the newest that node i has granted.
func (d *deployment) setFence(i int, key string, fence int64) {
	d.t.Helper()
	d.do([]int{i}, "SET", lockcore.CompanionKey("lock:", lockcore.FenceCompanion, key), fmt.Sprint(fence, " 0"))
}

func (d *deployment) kill(nodes ...int) {
	d.t.Helper()
	for _, i := range nodes {
		if err := d.lab.Nodes()[i].Kill(); err != nil {
			d.t.Fatal(err)
		}
	}
}

func (d *deployment) restart(wipe bool, nodes ...int) {
	d.t.Helper()
	for _, i := range nodes {
		if err := d.lab.Nodes()[i].Restart(context.Background(), wipe); err != nil {
			d.t.Fatal(err)
		}
	}
}

func (d *deployment) pause(nodes ...int) {
	d.t.Helper()
	for _, i := range nodes {
		if err := d.lab.Nodes()[i].Pause(); err != nil {
			d.t.Fatal(err)
		}
	}
}

func (d *deployment) resume(nodes ...int) {
	d.t.Helper()
	for _, i := range nodes {
		if err := d.lab.Nodes()[i].Resume(); err != nil {
			d.t.Fatal(err)
		}
	}
}

// eventually polls until ok, and fails the test if that never happens.
var eventually = labtest.Eventually

// ended waits for a channel that must be closed.
func ended(t testing.TB, what string, done <-chan struct{}) {
	t.Helper()
	select {
	case <-done:
	case <-time.After(labtest.Patience):
		t.Fatalf("never happened: %s", what)
	}
}

// acquireUntilDeadline calls Acquire with a context that expires, and returns that context
// and the error. A short deadline may pass before the attempt has found out want, so it is
// doubled until the error includes want.
func acquireUntilDeadline(l *lockcore.Locker, resource string, want error) (context.Context, error) {
	for limit := 100 * time.Millisecond; ; limit *= 2 {
		ctx, cancel := context.WithTimeout(context.Background(), limit)
		_, err := l.Acquire(ctx, resource, lockcore.WithWait(time.Hour))
		cancel()
		if errors.Is(err, want) || limit > patient {
			return ctx, err
		}
	}
}

func allEqual(values []string, want string) bool {
	for _, v := range values {
		if v != want {
			return false
		}
	}
	return true
}

func show(values []string) string { return "[" + strings.Join(values, " | ") + "]" }
