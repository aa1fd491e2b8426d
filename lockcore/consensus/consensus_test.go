package consensus

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
	"dlock/lockcore/testdata/leaktest"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

var patient = node.Options{Timeout: 20 * time.Second, DialTimeout: 20 * time.Second}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestParse(t *testing.T) {
	for raw, want := range map[string]string{
		"etcd://a,b:1,[::1]/": "a:2379,b:1,[::1]:2379", "etcds://u:s3cret@a": "a:2379", "zk://a,b/x/y/": "a:2181,b:2181/x/y", "zks://u:s3cret@x@a": "a:2181",
		"etcd://": "", "etcd://a,": "", "etcd://a/x": "", "etcd://u:s3cret": "", "zk://u:s3cret/@a": "",
		"zk://a?password=s3cret": "", "zk://a:70000": "", "http://a": "",
	} {
		u, err := Parse(raw)
		if u.Addr() != want || (err != nil) != (want == "") || err != nil && strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: %q, %v", raw, u.Addr(), err)
		}
	}
}

type contender struct {
	lock   func(context.Context) (Hold, error)
	unlock func(context.Context, Hold) error
	inLine func() int
}

func contend(t *testing.T, l *lab.Lab, o node.Options) contender {
	if l.Kind() == lab.ZooKeeper {
		c, err := OpenZooKeeper(l.URL(), o, time.Minute)
		must(t, err)
		t.Cleanup(func() { must(t, c.Close()) })
		return contender{func(ctx context.Context) (Hold, error) { return c.Lock(ctx, "/a/b", "me") }, c.Unlock,
			func() int { names, _ := c.Children(t.Context(), "/a/b"); return len(names) }}
	}
	c, err := OpenEtcd(l.URL(), o)
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	var lease int64
	lock := func(ctx context.Context) (h Hold, err error) {
		err = persist(ctx, func() (err error) {
			if lease == 0 {
				if lease, _, err = c.Grant(ctx, time.Hour); err != nil {
					return err
				}
			}
			if err = c.KeepAlive(ctx, lease); err == nil {
				h, err = c.Lock(ctx, "a", lease)
			}
			return err
		})
		return h, err
	}
	return contender{lock, c.Unlock, func() (n int) { _ = c.Keys(t.Context(), "a/", func(KV) { n++ }); return n }}
}

func TestALockOutlivesAMember(t *testing.T) {
	for _, kind := range []lab.Kind{lab.Etcd, lab.ZooKeeper} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			l := labtest.Start(t, lab.Config{Kind: kind})
			ctx, cancel := context.WithTimeout(t.Context(), 2*labtest.Patience)
			defer cancel()
			ann, bob, n1 := contend(t, l, patient), contend(t, l, patient), l.Nodes()[0]
			first, err := ann.lock(ctx)
			must(t, err)
			must(t, n1.Pause())
			must(t, n1.Resume())
			var second Hold
			got := make(chan error, 1)
			go func() {
				var err error
				second, err = bob.lock(ctx)
				got <- err
			}()
			labtest.Eventually(t, "bob waits", func() bool { return ann.inLine() == 2 })
			must(t, n1.Kill())
			must(t, n1.Restart(ctx, false))
			labtest.Eventually(t, "bob still waits", func() bool { return ann.inLine() == 2 })
			if len(got) > 0 {
				t.Fatalf("bob does not wait: %v", <-got)
			}
			unlock := func() error { return persist(ctx, func() error { return ann.unlock(ctx, first) }) }
			_ = unlock() // gone, if an answer was lost
			must(t, <-got)
			if err := unlock(); second.Fence <= first.Fence || !errors.Is(err, ErrGone) {
				t.Errorf("%+v, then %+v; a second unlock: %v", first, second, err)
			}

			o := patient
			o.ReadOnly = true
			looker := contend(t, l, o)
			if _, err := looker.lock(ctx); !errors.Is(err, node.ErrReadOnly) || !errors.Is(looker.unlock(ctx, second), node.ErrReadOnly) {
				t.Errorf("read-only: %v", err)
			}
			labtest.Eventually(t, "bob alone", func() bool { return looker.inLine() == 1 })
		})
	}
}
