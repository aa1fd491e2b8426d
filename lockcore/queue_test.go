package lockcore_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

func queueKey(key string) string {
	return lockcore.CompanionKey("lock:", lockcore.QueueCompanion, key)
}

func waitKey(key string) string {
	return lockcore.CompanionKey("lock:", lockcore.WaitCompanion, key)
}

// waiting is how many tokens node i has queued for a key.
func (d *deployment) waiting(i int, key string) int {
	d.t.Helper()
	n, err := d.nodes[i].Client().ZCard(background, queueKey(key)).Result()
	if err != nil {
		d.t.Fatal(err)
	}
	return int(n)
}

func (d *deployment) waitingEverywhere(key string, want int) func() bool {
	return func() bool {
		for i := range d.nodes {
			if d.waiting(i, key) != want {
				return false
			}
		}
		return true
	}
}

// queueUp has somebody wait for a lock, for a minute at most. What comes is nil after an
// error.
func (d *deployment) queueUp(l *lockcore.Locker, resource string) <-chan *lockcore.Lock {
	got := make(chan *lockcore.Lock, 1)
	go func() {
		k, err := l.Acquire(background, resource, lockcore.WithWait(time.Minute))
		if err != nil {
			d.t.Error(err)
		}
		got <- k
	}()
	return got
}

// nothingLeft waits until no node has anything of a lock but its fence. Where an
// answer did not come in time, as on a busy machine, a node remembers for half a
// minute that the token was released, and for a minute that clients of other kinds
// are about.
func (d *deployment) nothingLeft(key string) {
	d.t.Helper()
	waits := func(record string) bool {
		return !strings.HasPrefix(record, "gone ") && !strings.HasPrefix(record, "shared ") && !strings.HasPrefix(record, "list ")
	}
	eventually(d.t, "no lock, no queue and no waiter on any node", func() bool {
		for i := range d.nodes {
			c := d.nodes[i].Client()
			n, err := c.Exists(background, key, queueKey(key)).Result()
			if err != nil || n != 0 {
				return false
			}
			records, err := c.HVals(background, waitKey(key)).Result()
			if err != nil || slices.ContainsFunc(records, waits) {
				return false
			}
		}
		return true
	})
}

// On several nodes the order holds only if a release reaches them within verifyPeriod. Otherwise
// the first waiter yields its votes, and others may pass it until it has queued again. A busy
// machine causes that, so handovers on several nodes are checked on fake time.
func TestWaitersAreServedInTheOrderTheyAsked(t *testing.T) {
	t.Parallel()
	const waiters = 6
	asked := []int{0, 1, 2, 3, 4, 5}
	// serve returns the order of the grants. queued returns once that many waiters are queued.
	serve := func(t *testing.T, first *lockcore.Lock, locker func() *lockcore.Locker, queued func(int)) (order []int) {
		var waiting sync.WaitGroup
		var mu sync.Mutex
		for w := range waiters {
			l := locker()
			waiting.Go(func() {
				if err := l.Do(background, "job", func(context.Context, int64) error {
					mu.Lock()
					defer mu.Unlock()
					order = append(order, w)
					return nil
				}, lockcore.WithOwner(fmt.Sprint(w)), lockcore.WithWait(labtest.Patience)); err != nil {
					t.Error(err)
				}
			})
			queued(w + 1)
		}
		if err := first.Release(background); err != nil {
			t.Error(err)
		}
		waiting.Wait()
		return order
	}
	for _, n := range []int{1, 5} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			playRestarts(t, n, nil, func(s *scene) {
				order := serve(t, s.acquire("job"), s.process, func(int) { time.Sleep(50 * time.Millisecond) })
				if !slices.Equal(order, asked) {
					t.Errorf("on fake time the order is %v", order)
				}
			})
			onEachStallProof(t, n, func(t *testing.T, d *deployment) {
				first := d.acquire(d.stallProofLocker(), "job")
				eventually(t, "the lock on all nodes", func() bool { return d.count(first.Key(), first.Token().String()) == n })
				order := serve(t, first, func() *lockcore.Locker { return d.stallProofLocker() }, func(queued int) {
					eventually(t, "the waiter to be queued everywhere", d.waitingEverywhere("lock:job", queued))
					for _, node := range d.nodes {
						last := node.Client().ZRange(background, queueKey("lock:job"), -1, -1).Val()
						if len(last) != 1 || !strings.HasSuffix(last[0], fmt.Sprint("/", queued-1)) {
							t.Errorf("%s has %q in place %d", node.Name(), last, queued-1)
						}
					}
				})
				if len(order) != waiters || n == 1 && !slices.Equal(order, asked) {
					t.Errorf("the order is %v", order)
				}
				d.nothingLeft("lock:job")
			})
		})
	}
}

// A holder that could not reach one node for longer than its TTL keeps the
// others. That node is free, but taking it brings no waiter nearer to a quorum,
// and all of them keep their places in line on the others.
func TestWaitersLeaveAloneANodeThatTheHolderLost(t *testing.T) {
	d := deploy(t, lab.Process, 5)
	k := d.acquire(d.locker(lockcore.WithTTL(time.Minute)), "job")
	d.do([]int{3}, "DEL", "lock:job")
	const waiters = 3
	before := d.calls(3, "del")
	done := make(chan error, waiters)
	for range waiters {
		l := d.locker()
		go func() {
			k, err := l.Acquire(background, "job", lockcore.WithWait(time.Minute))
			if err == nil {
				err = k.Release(background)
			}
			done <- err
		}()
	}
	queued := func() bool {
		for _, i := range []int{0, 1, 2, 4} {
			if d.waiting(i, "lock:job") != waiters {
				return false
			}
		}
		return true
	}
	// Each waiter acquires and releases the free node three times: as after split votes, and before and after its short skip.
	eventually(t, "the short skips to end", func() bool { return d.calls(3, "del") >= before+3*waiters })
	eventually(t, "all waiters to be in line where the holder is", queued)
	away := 0
	for range 4 {
		asked := d.calls(0, "evalsha")
		eventually(t, "the waiters to ask some more times", func() bool { return d.calls(0, "evalsha") > asked+3 })
		if !queued() {
			away++
		}
	}
	if away > 1 { // once in some seconds they do ask the free node
		t.Errorf("%d times of 4 waiters had left their places in line", away)
	}
	if err := k.Release(background); err != nil {
		t.Fatal(err)
	}
	for range waiters {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
	d.nothingLeft("lock:job")
}

// The one that follows takes the node that is free, long before it would renew.
func TestTheNextHolderFillsANodeThatIsFree(t *testing.T) {
	onEach(t, 5, func(t *testing.T, d *deployment) {
		k := d.acquire(d.locker(), "job", lockcore.WithTTL(time.Minute))
		eventually(t, "the lock everywhere", func() bool { return d.count(k.Key(), k.Token().String()) == 5 })
		d.do([]int{3}, "DEL", "lock:job")
		got := make(chan *lockcore.Lock, 1)
		l := d.locker(lockcore.WithTTL(time.Minute))
		go func() {
			next, err := l.Acquire(background, "job", lockcore.WithWait(time.Minute))
			if err != nil {
				t.Error(err)
			}
			got <- next
		}()
		eventually(t, "the waiter to be in line", func() bool { return d.waiting(0, "lock:job") == 1 && d.waiting(4, "lock:job") == 1 })
		if err := k.Release(background); err != nil {
			t.Fatal(err)
		}
		next := <-got
		if next == nil {
			return
		}
		eventually(t, "the lock on all nodes", func() bool { return d.count(next.Key(), next.Token().String()) == 5 })
		if err := next.Release(background); err != nil {
			t.Error(err)
		}
		d.nothingLeft("lock:job")
	})
}

func TestWaitersComeBackToANodeThatTheHolderHasAgain(t *testing.T) {
	t.Parallel()
	onEach(t, 3, func(t *testing.T, d *deployment) {
		k := d.acquire(d.locker(lockcore.WithTTL(time.Minute)), "job")
		eventually(t, "the lock everywhere", func() bool { return d.count(k.Key(), k.Token().String()) == 3 })
		d.do([]int{2}, "DEL", "lock:job")
		released := make(chan error, 1)
		l := d.locker()
		go func() {
			next, err := l.Acquire(background, "job", lockcore.WithWait(time.Minute))
			if err == nil {
				err = next.Release(background)
			}
			released <- err
		}()
		eventually(t, "the waiter to be in line where the holder is", func() bool { return d.waiting(0, "lock:job") == 1 && d.waiting(1, "lock:job") == 1 })
		d.do([]int{2}, "SET", "lock:job", k.Token().String(), "PX", 60000)
		eventually(t, "the waiter to be in line there, too", d.waitingEverywhere("lock:job", 1))
		if err := k.Release(background); err != nil {
			t.Fatal(err)
		}
		if err := <-released; err != nil {
			t.Fatal(err)
		}
		d.nothingLeft("lock:job")
	})
}

// calls is how often a node has been sent a command.
func (d *deployment) calls(i int, command string) int {
	d.t.Helper()
	stats, err := d.nodes[i].Client().Info(background, "commandstats").Result()
	if err != nil {
		d.t.Fatal(err)
	}
	var n int
	if _, rest, ok := strings.Cut(stats, "cmdstat_"+command+":calls="); ok {
		_, _ = fmt.Sscan(strings.SplitN(rest, ",", 2)[0], &n)
	}
	return n
}

func TestAWaiterThatGivesUpLeavesNothing(t *testing.T) {
	t.Parallel()
	onEach(t, 3, func(t *testing.T, d *deployment) {
		k := d.acquire(d.locker(), "job")
		ctx, cancel := context.WithCancel(background)
		given := make(chan error, 1)
		l := d.locker()
		go func() {
			_, err := l.Acquire(ctx, "job", lockcore.WithWait(time.Minute))
			given <- err
		}()
		eventually(t, "the waiter to be queued", d.waitingEverywhere("lock:job", 1))
		cancel()
		if err := <-given; !errors.Is(err, context.Canceled) || !errors.Is(err, lockcore.ErrNotAcquired) {
			t.Errorf("got %v", err)
		}
		eventually(t, "the queue to be empty", d.waitingEverywhere("lock:job", 0))
		if err := k.Release(background); err != nil {
			t.Error(err)
		}
		d.nothingLeft("lock:job")
	})
}

// A waiter whose process has died, or that nobody can reach, stands in front.
func TestADeadWaiterHoldsNobodyUp(t *testing.T) {
	onEach(t, 3, func(t *testing.T, d *deployment) {
		dead := func(until time.Time) {
			token := uuid.NewString() + "/1/dead:1"
			d.do([]int{0, 1, 2}, "ZADD", queueKey("lock:job"), 1, token)
			d.do([]int{0, 1, 2}, "HSET", waitKey("lock:job"), token, fmt.Sprintf("%d 10000 1 0 lock:wake:nobody", until.UnixMilli()))
		}
		k := d.acquire(d.locker(), "job")
		eventually(t, "the lock everywhere", func() bool { return d.count(k.Key(), k.Token().String()) == 3 })
		dead(time.Now().Add(time.Hour))  // says it waits, and does not listen
		dead(time.Now().Add(-time.Hour)) // has not asked for an hour
		got := make(chan error, 1)
		l := d.locker()
		go func() {
			next, err := l.Acquire(background, "job", lockcore.WithWait(time.Minute))
			if err == nil {
				err = next.Release(background)
			}
			got <- err
		}()
		eventually(t, "the live waiter to be queued behind them", d.waitingEverywhere("lock:job", 3))
		if err := k.Release(background); err != nil {
			t.Fatal(err)
		}
		if err := <-got; err != nil {
			t.Error(err)
		}
		d.nothingLeft("lock:job")
	})
}

// Redis can restore a queue without its TTL and its waiter's record, see tornWaiter.
func TestAQueueWithoutATTLIsRemovedByTheNextAcquisition(t *testing.T) {
	onEach(t, 1, func(t *testing.T, d *deployment) {
		d.do([]int{0}, "ZADD", queueKey("lock:job"), 1, uuid.NewString()+"/1/dead:1")
		k, err := d.locker().TryAcquire(background, "job")
		if err != nil {
			t.Fatal(err)
		}
		if err := k.Release(background); err != nil {
			t.Error(err)
		}
		d.nothingLeft("lock:job")
	})
}

// Whoever comes later does not get past those who wait, even when the lock is
// free at that moment because its holder, a foreign client, just deleted it.
func TestANewcomerDoesNotOvertakeTheQueue(t *testing.T) {
	onEach(t, 1, func(t *testing.T, d *deployment) {
		d.do([]int{0}, "SET", "lock:job", "foreign", "PX", 60000)
		l := d.locker(lockcore.WithOwner("patient:1"), lockcore.WithTTL(time.Minute))
		got := d.queueUp(l, "job")
		eventually(t, "the waiter to be queued", d.waitingEverywhere("lock:job", 1))
		d.do([]int{0}, "DEL", "lock:job")
		_, err := d.locker(lockcore.WithOwner("hasty:1")).TryAcquire(background, "job")
		var held *lockcore.NotAcquiredError
		if !errors.As(err, &held) || held.Owner != "patient:1" {
			t.Errorf("got %v", err)
		}
		if k := <-got; k != nil {
			if err := k.Release(background); err != nil {
				t.Error(err)
			}
		}
		d.nothingLeft("lock:job")
	})
}

func TestTheHolderDiesAndTheFirstWaiterFollows(t *testing.T) {
	t.Parallel()
	onEach(t, 3, func(t *testing.T, d *deployment) {
		dying := d.locker(lockcore.WithTTL(700*time.Millisecond), lockcore.WithNodeTimeout(500*time.Millisecond), lockcore.WithWatchdog(false))
		d.acquire(dying, "job") // and never released
		k := d.acquire(d.locker(lockcore.WithOwner("next:1")), "job", lockcore.WithWait(time.Minute))
		if err := k.Release(background); err != nil {
			t.Error(err)
		}
		d.nothingLeft("lock:job")
	})
}

// The nodes tell nobody, as when every message is lost: asking again finds it.
func TestLostWakeUpsOnlyCostTime(t *testing.T) {
	onEach(t, 3, func(t *testing.T, d *deployment) {
		k := d.acquire(d.locker(), "job")
		got := make(chan error, 1)
		l := d.locker()
		go func() {
			next, err := l.Acquire(background, "job", lockcore.WithWait(time.Minute))
			if err == nil {
				err = next.Release(background)
			}
			got <- err
		}()
		// On a busy machine the holder may have got no more than a quorum; the waiter
		// is in no line on the third node then.
		eventually(t, "the waiter to be queued", func() bool {
			lines := 0
			for i := range d.nodes {
				lines += d.waiting(i, "lock:job")
			}
			return lines >= l.Quorum()
		})
		d.do([]int{0, 1, 2}, "DEL", queueKey("lock:job"), waitKey("lock:job"))
		if err := k.Release(background); err != nil {
			t.Fatal(err)
		}
		if err := <-got; err != nil {
			t.Error(err)
		}
		d.nothingLeft("lock:job")
	})
}

// A node hung through acquire and release, and may carry them out in any
// order when it wakes up.
func TestAHungNodeIsLeftWithNothing(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	onEach(t, 5, func(t *testing.T, d *deployment) {
		l := d.locker(lockcore.WithTTL(10 * time.Minute))
		for range labtest.Size(1, 2) {
			d.pause(2)
			k := d.acquire(l, "job")
			if err := k.Release(background); err != nil {
				t.Fatal(err)
			}
			// Both requests have to be on their way or given up.
			l.Close()
			d.resume(2)
			l = d.locker(lockcore.WithTTL(10 * time.Minute))
			next := d.acquire(l, "job")
			if err := next.Release(background); err != nil {
				t.Fatal(err)
			}
		}
		eventually(t, "no lock on any node", func() bool { return allEqual(d.stored("lock:job"), "") })
	})
}

func TestANodeThatForgotStaysOutAndComesBack(t *testing.T) {
	played(t, 3, 3*time.Second, func(t *testing.T, b *bubble) {
		c := b.actor(0)
		defer c.close()
		c.take("job", 0)
		time.Sleep(10 * time.Millisecond) // until it is on all three
		b.forget(0)
		b.nodes[1].site.crash()
		// The node that forgot would make a quorum with the one that holds
		// nothing of the other resource, and must not.
		_, err := c.locker.TryAcquire(background, "other")
		var nq *lockcore.NoQuorumError
		if !errors.As(err, &nq) || len(nq.Nodes) != 2 || !strings.Contains(err.Error(), "quarantine") {
			t.Fatalf("got %v", err)
		}
		b.nodes[1].site.recover()
		time.AfterFunc(5*time.Second, b.nodes[1].site.crash) // it has been read by then
		c.take("other", time.Minute).release()
		time.Sleep(6 * time.Second)
		c.take("other", 0).release()
	})
}

func TestFenceSurvivesNodesThatForget(t *testing.T) {
	t.Parallel()
	played(t, 3, time.Second, func(t *testing.T, b *bubble) {
		c := b.actor(0)
		defer c.close()
		var last int64
		for i := range 12 {
			h := c.take("job", time.Minute)
			if h.lock.Fence() <= last {
				t.Fatalf("fence %d after %d", h.lock.Fence(), last)
			}
			last = h.lock.Fence()
			h.release()
			b.forget(i % 3)
		}
	})
}
