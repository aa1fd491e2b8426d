package lockcore_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

const jobCounter = "lock:fence:{lock:job}"

// playRetiring plays a scene in which a client retires a counter once it has used another name.
func playRetiring(t *testing.T, nodes int, play func(s *scene)) {
	p := restartPlan(nodes, nil)
	p.retiring = true
	p.play(t, play)
}

// run takes and releases "job", then has its counter retired if that is allowed. It returns the fencing token.
func (s *scene) run(l *lockcore.Locker, opts ...lockcore.Option) int64 {
	k, err := l.Acquire(background, "job", opts...)
	if err != nil {
		panic(err)
	}
	s.is("the release", k.Release(background), nil)
	s.moveOn(l)
	return k.Fence()
}

func (s *scene) moveOn(l *lockcore.Locker) {
	time.Sleep(10 * time.Millisecond)
	s.is("another name", l.Do(background, "other", noWork), nil)
	time.Sleep(10 * time.Millisecond)
}

func (s *scene) skewed(by time.Duration) *lockcore.Locker {
	c := s.newClient()
	c.skew = by
	return c.locker
}

// The clocks of all clients and nodes step back after a counter was retired.
func noFloor(s *scene) bool {
	s.plan.retiring = true
	first := s.run(s.process())
	for i, n := range s.nodes {
		if s.stored(i, jobCounter) != "" {
			s.t.Errorf("node %d has kept the counter", i)
		}
		n.step(-2 * time.Hour)
	}
	return s.run(s.skewed(-2*time.Hour)) <= first
}

// floorless is a client that cannot read the floor.
func (s *scene) floorless(skew time.Duration) *lockcore.Locker {
	l := s.skewed(skew)
	l.IgnoreFloor()
	return l
}

// withinMargin is the skew of a clock that is behind by less than the minute for which Close leaves a counter.
const withinMargin = -50 * time.Second

func anyCounter(s *scene) bool {
	s.plan.retiring = true
	s.run(s.floorless(withinMargin))
	first := s.run(s.process())
	return s.run(s.floorless(withinMargin)) <= first
}

func noMargin(s *scene) bool {
	first := s.run(s.process())
	s.exit()
	return s.run(s.floorless(withinMargin)) <= first
}

func TestAHandOverStartsAboveTheFloor(t *testing.T) {
	t.Parallel()
	playRetiring(t, 1, func(s *scene) {
		first, waiter := s.run(s.process()), s.skewed(-time.Minute)
		s.is("the subscription", waiter.Do(background, "warm", noWork), nil)
		holder := lockcore.Token{Ticket: 1, Owner: "holder:1"}
		s.is("an entry without a counter", s.nodes[0].redis.Set("lock:job", holder.String()), nil)
		releaser := s.process()
		time.AfterFunc(100*time.Millisecond, func() { s.is("the release", releaser.ReleaseToken(background, "job", holder), nil) })
		time.Sleep(20 * time.Millisecond)
		if next := s.run(waiter); next <= first {
			t.Errorf("fencing token %d after %d", next, first)
		}
	})
}

func TestWhichCountersAreRetired(t *testing.T) {
	t.Parallel()
	handOverTo := func(s *scene, waiter *lockcore.Locker) {
		s.is("the subscription", waiter.Do(background, "warm", noWork), nil)
		k := s.acquire("job")
		time.AfterFunc(100*time.Millisecond, func() { s.is("the release", k.Release(background), nil) })
		s.run(waiter)
		s.run(s.process())
	}
	for name, c := range map[string]struct {
		play  func(s *scene)
		stays bool
	}{
		"used by several clients":              {func(s *scene) { handOverTo(s, s.process()) }, false},
		"handed to a client without the floor": {func(s *scene) { handOverTo(s, s.floorless(0)) }, true},
		"shared with a client without the floor, whose clock is behind": {func(s *scene) {
			s.run(s.floorless(-time.Minute))
			if first, next := s.run(s.process()), s.run(s.floorless(-time.Minute)); next <= first {
				s.t.Errorf("fencing token %d after %d", next, first)
			}
		}, true},
		"ahead of the node's clock": {func(s *scene) { s.run(s.skewed(time.Minute)) }, true},
		"held by another client": {func(s *scene) {
			l := s.process()
			s.is("the first use", l.Do(background, "job", noWork), nil)
			s.acquire("job", unrenewed, tenMinutes)
			s.moveOn(l)
		}, true},
		"during a minimum hold": {func(s *scene) { s.run(s.process(), lockcore.WithMinHold(time.Minute)) }, true},
		"after a minimum hold": {func(s *scene) {
			s.run(s.process(), lockcore.WithMinHold(time.Minute))
			s.exit()
			time.Sleep(2*time.Minute + time.Second)
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			playRetiring(t, 1, func(s *scene) {
				c.play(s)
				if got := s.stored(0, jobCounter); (got != "") != c.stays {
					t.Errorf("the counter is %q", got)
				}
			})
		})
	}
}

// A waiter misses its handover for longer than the TTL. The counter is retired and another library's
// client takes the lock, so the next rejection has a smaller counter than the handover.
func TestARetiredCounterRevivesNoHandOver(t *testing.T) {
	t.Parallel()
	for _, mutation := range lockcore.Variants(t, "counter after loss") {
		p := restartPlan(1, mutation)
		p.retiring, p.ttl = true, 400*time.Millisecond
		p.play(t, func(s *scene) {
			waiter, other := s.newClient(), s.process()
			waiter.take("warm", 0).release()
			k := s.acquire("job")
			won := make(chan error)
			go func() { won <- waiter.locker.Do(background, "job", noWork, lockcore.WithWait(2*time.Second)) }()
			time.Sleep(50 * time.Millisecond)
			go waiter.doze(p.ttl+100*time.Millisecond, false, true)
			time.Sleep(time.Millisecond)
			s.is("the release", k.Release(background), nil)
			time.Sleep(p.ttl + 10*time.Millisecond)
			s.run(other)
			s.is("the foreign value", s.nodes[0].redis.Set("lock:job", strange), nil)
			if err := <-won; errors.Is(err, lockcore.ErrNotAcquired) == (mutation != nil) {
				t.Errorf("mutated: %v, the waiter got %v", mutation != nil, err)
			}
		})
	}
}

func TestServersKeepNoCounterPerName(t *testing.T) {
	t.Parallel()
	const recent = 10
	names := labtest.QuickSize(40, 200)
	for _, nodes := range []int{1, 3} {
		onEachStallProof(t, nodes, func(t *testing.T, d *deployment) {
			l := d.stallProofLocker(lockcore.WithRecentNames(recent))
			first := d.acquire(l, "job")
			if err := first.Release(background); err != nil {
				t.Fatal(err)
			}
			for i := range names {
				if err := l.Do(background, fmt.Sprint("order:", i), noWork); err != nil {
					t.Fatal(err)
				}
			}
			l.Close()
			for _, n := range d.nodes {
				if keys := n.Client().Keys(background, "lock:fence:*").Val(); len(keys) > 2*(recent+1)+1 {
					t.Errorf("%s has %d counters: %s", n.Name(), len(keys), strings.Join(keys, " "))
				}
			}
			behind := lockcore.WithNow(func() time.Time { return time.Now().Add(-30 * time.Minute) })
			if next := d.acquire(d.stallProofLocker(behind), "job"); next.Fence() <= first.Fence() {
				t.Errorf("fencing token %d after %d", next.Fence(), first.Fence())
			}
		})
	}
}

func TestACounterIsRetiredOnANodeThatGrantsItsLockLate(t *testing.T) {
	t.Parallel()
	onEachStallProof(t, 3, func(t *testing.T, d *deployment) {
		var delayed, sent atomic.Bool
		resume := make(chan struct{})
		lagging := d.nodes[2].Client()
		lagging.AddHook(programHook(func(cmds []redis.Cmder, send func() error) error {
			isLate := slices.ContainsFunc(cmds, func(c redis.Cmder) bool {
				return slices.ContainsFunc(c.Args(), func(arg any) bool {
					key, isString := arg.(*string)
					return isString && *key == "lock:late"
				})
			})
			if isLate && delayed.CompareAndSwap(false, true) {
				<-resume
				defer sent.Store(true)
			}
			return send()
		}))
		l, names := d.stallProofLocker(lockcore.WithRecentNames(1)), 0
		use := func(name string) int64 {
			k := d.acquire(l, name)
			if err := k.Release(background); err != nil {
				t.Error(err)
			}
			return k.Fence()
		}
		useOthersUntil := func(what string, done func() bool) {
			labtest.Eventually(t, what, func() bool {
				names++
				use(fmt.Sprint("order:", names))
				return done()
			})
		}
		use("first")
		fence := use("late")
		useOthersUntil("the floor passes the fencing token", func() bool {
			var floor int64
			_, _ = fmt.Sscan(lagging.Get(background, "lock:fence:lock:dlock-floor:{0}").Val(), &floor)
			return floor > fence
		})
		close(resume)
		labtest.Eventually(t, "the late grant", sent.Load)
		useOthersUntil("the counter is retired", func() bool { return lagging.Exists(background, "lock:fence:{lock:late}").Val() == 0 })
	})
}

func TestAClusterHasAFloorInEachSlot(t *testing.T) {
	t.Parallel()
	set := labtest.StartCluster(t, 3)
	d := openOneWithTimeout(t, set.URL, stallTimeout)
	l, fences := d.stallProofLocker(lockcore.WithRecentNames(0)), make(map[string]int64)
	for _, name := range []string{"closed", "{tag}:1", "open", "last"} {
		k := d.acquire(l, name)
		fences[name] = k.Fence()
		if err := k.Release(background); err != nil {
			t.Fatal(err)
		}
	}
	l.Close()
	delete(fences, "last")
	slot := node.Slot("lock:open")
	from := slot * 3 / node.SlotCount
	set.OpenSlot(t, slot, from, (from+1)%3)
	behind := d.stallProofLocker(lockcore.WithNow(func() time.Time { return time.Now().Add(-30 * time.Minute) }))
	for name, first := range fences {
		if counter := d.stored(keysOf("lock:" + name)[1])[0]; counter != "" {
			t.Errorf("%s has the counter %q", name, counter)
		}
		if next := d.acquire(behind, name).Fence(); next <= first {
			t.Errorf("%s: fencing token %d after %d", name, next, first)
		}
	}
}

func TestLocksWorkWhereTheFloorIsRejected(t *testing.T) {
	t.Parallel()
	for name, url := range map[string]func(t *testing.T) string{
		"a cluster behind one address": func(t *testing.T) string {
			cluster := openOneWithTimeout(t, labtest.StartCluster(t, 3).URL, stallTimeout).nodes[0]
			server, err := cluster.ServerFor(background, "lock:job")
			if err != nil {
				t.Fatal(err)
			}
			return "redis://" + server.Addr()
		},
		"a user with one name": func(t *testing.T) string {
			d := deploy(t, lab.Process, 1)
			d.do([]int{0}, "ACL", "SETUSER", "job", "on", ">pw", "~*lock:job*", "&*", "+@all")
			return "redis://job:pw@" + d.nodes[0].Addr()
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := openOneWithTimeout(t, url(t), stallTimeout).stallProofLocker()
			for range 2 {
				if err := l.Do(background, "job", noWork, lockcore.WithWait(0)); err != nil {
					t.Error(err)
				}
			}
		})
	}
}

func TestCloseRetiresCounters(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		first := s.run(s.process())
		s.exit()
		time.Sleep(time.Minute + time.Second)
		got := s.stored(0, jobCounter)
		if got != "" {
			t.Errorf("a minute after Close the counter is %q", got)
		}
		next := s.run(s.skewed(-30 * time.Minute))
		if next <= first {
			t.Errorf("fencing token %d after %d", next, first)
		}
	})
}

func TestDoctorsTestLockLeavesNothing(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 2, 3} {
		playUnused(t, nodes, nil, func(s *scene) {
			k, err := s.skewed(time.Second).Acquire(background, lockcore.ProbeResource)
			s.is("the test lock", err, nil)
			s.is("its renewal", k.Extend(background), nil)
			s.is("its release", k.Release(background), nil)
			s.exit()
			for _, n := range s.nodes {
				keys := n.redis.Keys()
				if len(keys) > 0 {
					t.Errorf("%d nodes: left: %q", nodes, keys)
				}
			}
		})
	}
}

func TestNoLockUsesAFloorAsItsCounter(t *testing.T) {
	t.Parallel()
	playUnused(t, 1, nil, func(s *scene) {
		names := map[string]bool{"dlock-floor:{0}": true, "dlock-floor:{a}": true, "dlock-floor:0": false, "dlock-floor:{0}:a": false}
		for name, reserved := range names {
			if err := s.try(name); (err != nil) != reserved || reserved && !strings.Contains(err.Error(), "reserved") {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}
