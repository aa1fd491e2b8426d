package demo

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"pgregory.net/rapid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// A failover over an asynchronous replica gives one lock to two, and both are
// right to believe in it.
func TestPair(t *testing.T) {
	t.Parallel()
	labtest.EachKind(t, func(t *testing.T, kind lab.Kind) {
		p, err := startPair(t.Context(), kind)
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := p.close(); err != nil {
				t.Error(err)
			}
		}()
		locker := func(name string) *lockcore.Locker {
			n, err := node.Open(p.url(), node.Options{Timeout: 5 * time.Second, DialTimeout: 5 * time.Second, Dialer: p.dialer(&lab.Link{})})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { n.Close() })
			l, err := lockcore.New([]*node.Node{n}, lockcore.WithDurable(), lockcore.WithOwner(name), lockcore.WithTTL(time.Minute),
				lockcore.WithNodeTimeout(5*time.Second), lockcore.WithWait(5*time.Second))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { l.Close() })
			return l
		}
		alice, bob := locker("alice"), locker("bob")
		key := lockcore.Key(lockcore.DefaultPrefix, "phone")
		// loseOne has a failover happen, with alice taking the lock once the
		// replica has lost sight of the primary, and returns her lock; nil if
		// she took it at another moment.
		loseOne := func() *lockcore.Lock {
			primary, replica := p.both()
			crown, heir := p.clients[primary].Client(), p.clients[replica].Client()
			over := make(chan missed, 1)
			go func() {
				m, err := p.fail(context.Background(), []string{key})
				if err != nil {
					t.Error(err)
				}
				over <- m
			}()
			arrives := func(probe int) bool {
				ctx, cancel := context.WithTimeout(t.Context(), 10*lag)
				defer cancel()
				crown.Set(ctx, "probe", probe, 0)
				return p.wait(ctx, func(ctx context.Context) bool { n, _ := heir.Get(ctx, "probe").Int(); return n == probe }) == nil
			}
			for probe := 1; arrives(probe); probe++ {
			}
			lock, err := alice.Acquire(t.Context(), "phone")
			if err != nil {
				t.Fatal(err)
			}
			m := <-over
			// Her lock can also be one of the new primary's: if the old one died
			// before it answered her, she asked again.
			known, err := heir.Exists(t.Context(), key).Result()
			if err != nil {
				t.Fatal(err)
			}
			if m == (missed{key, true}) && known == 0 {
				return lock
			}
			lock.Release(t.Context())
			return nil
		}
		hers := loseOne()
		for hers == nil {
			// What was missed may keep everybody out.
			if err := p.clients[p.primary()].Client().Del(t.Context(), key).Err(); err != nil {
				t.Fatal(err)
			}
			if err := p.rejoin(t.Context()); err != nil {
				t.Fatal(err)
			}
			hers = loseOne()
		}
		his, err := bob.Acquire(t.Context(), "phone")
		if err != nil {
			t.Fatal(err)
		}
		if !hers.Valid() || !his.Valid() {
			t.Errorf("alice believes in hers: %v, bob in his: %v", hers.Valid(), his.Valid())
		}
		if err := p.rejoin(t.Context()); err != nil {
			t.Fatal(err)
		}
		_, replica := p.both()
		if err := p.wait(t.Context(), func(ctx context.Context) bool {
			return p.clients[replica].Client().Get(ctx, key).Val() == his.Token().String()
		}); err != nil {
			t.Errorf("the old primary, %s, does not follow the new one", replica.Name())
		}
	})
}

// A key may end between any two of the questions that its copy is made of. A lock
// without a time of its own would then last for ever on the replica.
func TestACopyOfWhatEndsHasATimeOrIsNone(t *testing.T) {
	t.Parallel()
	l, err := lab.Start(t.Context(), lab.Config{Nodes: 2, Kind: lab.Embedded})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var clients [3]redis.UniversalClient // of the primary, of its replica, and another one of the primary
	for i, url := range []string{l.URLs()[0], l.URLs()[1], l.URLs()[0]} {
		n, err := node.Open(url, node.Options{Timeout: labtest.Patience, DialTimeout: labtest.Patience})
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		clients[i] = n.Client()
	}
	from, to, other := clients[0], clients[1], clients[2]
	asked, last := 0, 0
	from.AddHook(afterEach(func() {
		if asked++; asked == last {
			other.FlushAll(t.Context())
		}
	}))
	fill := func(ctx context.Context) {
		other.Set(ctx, "string", "x", time.Hour)
		other.HSet(ctx, "hash", "x", "y")
		other.ZAdd(ctx, "zset", redis.Z{Member: "x"})
		other.Expire(ctx, "hash", time.Hour)
		other.Expire(ctx, "zset", time.Hour)
	}
	for last = 1; ; last++ {
		fill(t.Context())
		asked = 0
		if err := copyOnce(t.Context(), from, to); err != nil {
			t.Errorf("after %d commands: %v", last, err)
		}
		for _, key := range to.Keys(t.Context(), "*").Val() {
			if left := to.PTTL(t.Context(), key).Val(); left <= 0 {
				t.Errorf("the %s that ended after %d commands has %d left", key, last, left)
			}
		}
		if asked < last { // it was over before anything ended
			if n := to.DBSize(t.Context()).Val(); n != 3 {
				t.Errorf("%d keys of 3 were copied", n)
			}
			return
		}
	}
}

// afterEach is a hook that is called when a command was answered.
type afterEach func()

func (afterEach) DialHook(next redis.DialHook) redis.DialHook { return next }

func (f afterEach) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		defer f()
		return next(ctx, cmd)
	}
}

func (afterEach) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

// A worker that panics ends the demo in order, and nothing is left of it.
func TestAPanicLeavesNothing(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	t.Setenv("TMP", dir)
	kind := lab.Embedded
	if _, ok := lab.FindServer(); ok {
		kind = lab.Process
	}
	d, err := Start(t.Context(), Config{Kind: kind, Nodes: 2, Workers: 3})
	if err != nil {
		t.Fatal(err)
	}
	d.spawn(func() { panic("boom") })
	<-d.Done()
	if _, err := d.Finish(t.Context()); err == nil || !strings.Contains(err.Error(), "boom") {
		t.Errorf("it ended with %v", err)
	}
	if err := d.Stop(); err != nil {
		t.Error(err)
	}
	if left, _ := filepath.Glob(filepath.Join(dir, "*")); len(left) != 0 {
		t.Errorf("left behind: %q", left)
	}
}

// A panic inside a visit does not keep the round from ending.
func TestAPanicInAVisit(t *testing.T) {
	wallet, err := FindScenario("wallet")
	if err != nil {
		t.Fatal(err)
	}
	wallet.Name, wallet.job = "panic", "panic"
	jobs["panic"] = func(*worker) job { panic("boom") }
	defer delete(jobs, "panic")
	Scenarios = append(Scenarios, wallet)
	defer func() { Scenarios = Scenarios[:len(Scenarios)-1] }()
	d, err := Start(t.Context(), Config{Kind: lab.Embedded, Nodes: 1, Workers: 2, Scenario: wallet.Name, Mode: Single})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Stop()
	<-d.Done()
	if _, err := d.Finish(t.Context()); err == nil || !strings.Contains(err.Error(), "boom") {
		t.Errorf("it ended with %v", err)
	}
}

// A start that fails leaves nothing.
func TestAFailedStartLeavesNothing(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	t.Setenv("TMP", dir)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if d, err := Start(ctx, Config{Kind: lab.Embedded}); !errors.Is(err, context.Canceled) {
		t.Errorf("it starts: %v, %v", d, err)
	}
	if d, err := Start(t.Context(), Config{Kind: lab.Embedded, Store: "postgres://u@127.0.0.1:1/x"}); err == nil {
		t.Errorf("it starts: %v", d)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

func TestHistogram(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		d := time.Duration(rapid.Int64Range(0, int64(24*time.Hour)).Draw(t, "d"))
		low := least(classOf(d))
		if low > max(d, 1) || float64(low) < float64(d)*8/9 {
			t.Fatalf("%v is counted as %v", d, low)
		}
		var h histogram
		small := rapid.IntRange(51, 200).Draw(t, "small")
		for range small {
			h.add(d)
		}
		for range 100 - min(small, 100) {
			h.add(d * 1000)
		}
		if got := h.quantile(0.5); got != low {
			t.Fatalf("half is below %v, not %v", got, low)
		}
	})
	if got := new(histogram).quantile(0.99); got != 0 {
		t.Errorf("of nothing it is %v", got)
	}
}

// Random faults never break more than a minority, and end what they began.
func TestRandomFaultsStayWithinBounds(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		c := Config{Nodes: rapid.IntRange(1, MaxNodes).Draw(t, "nodes"), Resources: 2, Kind: lab.Process}
		u := c.setupOf(Scenarios[0])
		rough := rapid.Bool().Draw(t, "rough")
		r := randFrom(rapid.Uint64().Draw(t, "seed"))
		d := &Demo{config: c}
		for range 200 {
			act := nextRandom(r, c, u, d.active, rough)
			if act.Fault == "" {
				continue
			}
			f, ok := FindFault(act.Fault)
			if !ok || f.Target != OnNothing && act.Target == "" || f.Name == "clock" {
				t.Fatalf("it does %+v", act)
			}
			if !rough && (len(f.VoidsExclusion) > 0 && !slices.Equal(f.VoidsExclusion, []Mode{Advisory}) || f.Target == OnWorker) {
				t.Fatalf("it does %s", f.Name)
			}
			d.record(f, act.Target, act.By)
			broken := map[string]bool{}
			for _, a := range d.active {
				if a.Target != "" {
					broken[a.Target] = true
				}
			}
			if len(broken) > (c.Nodes-1)/2 {
				t.Fatalf("%d of %d nodes are broken: %+v", len(broken), c.Nodes, d.active)
			}
		}
	})
}

func TestNodeTimeout(t *testing.T) {
	t.Parallel()
	for _, s := range Scenarios {
		for c, byDefault := range map[Config]bool{{Kind: lab.Process}: true, {Kind: lab.Process, Workers: MaxWorkers}: false, {Kind: lab.Embedded}: false} {
			u := c.setupOf(s)
			if got := c.nodeTimeout(u); byDefault != (got == lockcore.DefaultNodeTimeout) || got >= u.ttl {
				t.Errorf("%s with %+v waits %v", s.Name, c, got)
			}
		}
	}
}
