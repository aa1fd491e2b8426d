package locktest_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore"
	"dlock/lockcore/internal/rig"
	"dlock/lockcore/internal/testdeps"
	"dlock/lockcore/locktest"
	"dlock/lockcore/node"
	"dlock/lockcore/testdata/leaktest"
)

// No test closes its nodes or lockers, so this checks the cleanup.
func TestMain(m *testing.M) { leaktest.Main(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func client(t *testing.T, nodes *locktest.Nodes) *redis.Client {
	c := redis.NewClient(&redis.Options{Addr: nodes.Addrs()[0], ReadTimeout: time.Minute})
	t.Cleanup(func() { c.Close() })
	return c
}

func change(n *locktest.Nodes, steps string) {
	for step := range strings.FieldsSeq(steps) {
		map[string]func(int){"kill": n.Kill, "restart": n.Restart, "pause": n.Pause, "resume": n.Resume, "empty": n.Empty}[step](0)
	}
}

func TestWhatKeysOutlast(t *testing.T) {
	for steps, kept := range map[string]int64{
		"restart": 1, "kill kill restart": 1, "pause pause resume resume": 1, "pause restart": 1,
		"empty": 0, "kill empty restart": 0, "pause empty resume": 0, "pause empty restart": 0,
	} {
		t.Run(steps, func(t *testing.T) {
			t.Parallel()
			nodes := locktest.Start(t, 1)
			c := client(t, nodes)
			for _, round := range []struct {
				steps string
				kept  int64
			}{{steps, kept}, {"pause resume restart", 1}} {
				must(t, c.Set(t.Context(), "k", 1, 0).Err())
				change(nodes, round.steps)
				if got, err := c.Exists(t.Context(), "k").Result(); err != nil || got != round.kept {
					t.Errorf("after %s: %d keys, %v", round.steps, got, err)
				}
			}
		})
	}
}

func TestALockEndsInRealTimeAndNotBeforeItsLease(t *testing.T) {
	t.Parallel()
	nodes := locktest.Start(t, 3)
	first, err := nodes.Locker().Acquire(t.Context(), "a", lockcore.WithTTL(time.Second), lockcore.WithWatchdog(false))
	must(t, err)
	second, err := nodes.Locker().Acquire(t.Context(), "a")
	must(t, err)
	if first.Valid() || second.Fence() <= first.Fence() {
		t.Errorf("the first lock is valid: %v; fences %d, %d", first.Valid(), first.Fence(), second.Fence())
	}
}

func TestARestartedNodeVotesAndAnEmptiedNodeDoesNot(t *testing.T) {
	t.Parallel()
	nodes := locktest.Start(t, 3)
	locker := nodes.Locker(lockcore.WithTTL(time.Minute))
	nodes.Kill(0)
	for i := range 50 { // more refused connections than go-redis takes by default on a small machine
		_, err := locker.Acquire(t.Context(), fmt.Sprint(i))
		must(t, err)
	}
	nodes.Restart(0)
	nodes.Kill(1)
	_, err := locker.TryAcquire(t.Context(), "a")
	must(t, err)
	nodes.Empty(0)
	if _, err := locker.TryAcquire(t.Context(), "b"); !errors.Is(err, lockcore.ErrNoQuorum) {
		t.Errorf("with a dead node and an emptied node: %v", err)
	}
}

func TestALockerOfTheTestedCodeWaitsForASlowNode(t *testing.T) {
	t.Parallel()
	nodes := locktest.Start(t, 1)
	own, err := node.OpenAll(nodes.URLs(), node.Options{})
	must(t, err)
	defer node.CloseAll(own)
	nodes.Pause(0)
	var all sync.WaitGroup
	defer all.Wait()
	for way, open := range map[string]func() (*lockcore.Locker, error){
		"New":        func() (*lockcore.Locker, error) { return lockcore.New(own) },
		"Open":       func() (*lockcore.Locker, error) { return lockcore.Open(nodes.URLs()) },
		"FromClient": func() (*lockcore.Locker, error) { return lockcore.FromClient(client(t, nodes)) },
	} {
		locker, err := open()
		must(t, err)
		all.Go(func() {
			defer locker.Close()
			if _, err := locker.TryAcquire(t.Context(), way); err != nil {
				t.Errorf("%s: %v", way, err)
			}
		})
	}
	time.AfterFunc(1100*time.Millisecond, func() { nodes.Resume(0) }) // later than any default on real servers
}

func TestTimeoutsAreRaisedOnlyDuringTheTest(t *testing.T) {
	var url string
	check := func(given, want time.Duration) {
		n, err := node.Open(url, node.Options{Timeout: given})
		must(t, err)
		defer n.Close()
		if n.Timeout() != want {
			t.Errorf("given %v, the timeout is %v; want %v", given, n.Timeout(), want)
		}
	}
	t.Cleanup(func() { check(0, node.DefaultTimeout) })
	url = locktest.Start(t, 1).URLs()[0]
	check(0, 3*time.Second)
	check(time.Minute, time.Minute)
}

func TestNodesKnowTheScriptsAlsoAfterARestart(t *testing.T) {
	t.Parallel()
	nodes := locktest.Start(t, 1)
	nodes.Restart(0)
	c := client(t, nodes)
	known := func(hash string) bool {
		return !redis.HasErrorPrefix(c.EvalSha(t.Context(), hash, nil).Err(), "NOSCRIPT")
	}
	if len(rig.Scripts()) == 0 || known("0") {
		t.Fatal("the lock core has no scripts, or the node knows any script")
	}
	for hash := range rig.Scripts() {
		if !known(hash) {
			t.Errorf("script %s is missing", hash)
		}
	}
}

func TestChangesWhileLocksAreHandedOver(t *testing.T) {
	t.Parallel()
	nodes := locktest.Start(t, 3)
	var held sync.Mutex
	var all sync.WaitGroup
	for _, steps := range []string{"pause empty resume", "restart", "pause restart"} {
		locker := nodes.Locker(lockcore.WithWait(time.Minute))
		all.Go(func() {
			for range 5 {
				err := locker.Do(t.Context(), "a", func(context.Context, int64) error {
					if !held.TryLock() {
						return errors.New("two holders")
					}
					defer held.Unlock()
					all.Go(func() { change(nodes, steps) })
					return nil
				})
				if err != nil && !errors.Is(err, lockcore.ErrLost) { // node 0 may have been one of two votes
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
}

// witness takes down a failure in place of the test.
type witness struct {
	testing.TB
	message string
}

func (w *witness) Errorf(format string, args ...any) { w.message += fmt.Sprintf(format, args...) }
func (w *witness) Fatalf(format string, args ...any) { w.Errorf(format, args...); runtime.Goexit() }

func TestMistakesFailTheTest(t *testing.T) {
	for want, mistake := range map[string]func(testing.TB){
		"cannot start 0 nodes":               func(t testing.TB) { locktest.Start(t, 0) },
		"cannot start 65 nodes":              func(t testing.TB) { locktest.Start(t, 65) },
		"no node 3; the nodes are 0 to 2":    func(t testing.TB) { locktest.Start(t, 3).Kill(3) },
		"no node -1":                         func(t testing.TB) { locktest.Start(t, 1).Empty(-1) },
		"paused: the node is down; restart":  func(t testing.TB) { change(locktest.Start(t, 1), "kill pause") },
		"resumed: the node is down; restart": func(t testing.TB) { change(locktest.Start(t, 1), "kill resume") },
		"prefix is empty":                    func(t testing.TB) { locktest.Start(t, 1).Locker(lockcore.WithPrefix("")) },
	} {
		w, done := &witness{TB: t}, make(chan struct{})
		go func() {
			defer close(done)
			mistake(w)
		}()
		<-done
		if !strings.Contains(w.message, want) {
			t.Errorf("said %q; want %q", w.message, want)
		}
	}
}

func TestCleanupEndsHeldLocksAndPausedNodes(t *testing.T) {
	var nodes *locktest.Nodes
	var lock *lockcore.Lock
	t.Cleanup(func() {
		nodes.Restart(0) // as from a late timer; TestMain would find the node
		if lock != nil && lock.Err() == nil {
			t.Error("the lock goes on")
		}
	})
	nodes = locktest.Start(t, 3)
	nodes.Pause(0)
	lock, err := nodes.Locker().Acquire(t.Context(), "a")
	must(t, err)
}

func TestModulesThatComeAlong(t *testing.T) {
	t.Parallel()
	testdeps.Sources(t, ".")
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}", ".").Output()
	must(t, err)
	got := slices.Compact(slices.Sorted(strings.FieldsSeq(string(out))))
	want := []string{
		"github.com/alicebob/miniredis/v2", // this and gopher-lua are not the lock core's
		"github.com/cespare/xxhash/v2",
		"github.com/google/uuid",
		"github.com/redis/go-redis/v9",
		"github.com/yuin/gopher-lua",
		"go.uber.org/atomic",
		"golang.org/x/sys",
	}
	if !slices.Equal(got, want) {
		t.Errorf("locktest pulls in %v; want %v", got, want)
	}
}
