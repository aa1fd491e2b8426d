package lockcore_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// playUnused plays a scene on nodes that no client has used.
func playUnused(t *testing.T, nodes int, mutation lockcore.Option, play func(s *scene)) {
	restartPlan(nodes, mutation).bubble(t, func(b *bubble) {
		s := &scene{bubble: b, t: t}
		play(s)
		s.exit()
		time.Sleep(time.Minute) // for pools that still try to connect
	})
}

// listing starts a process that lists the first n nodes.
func (s *scene) listing(n int) *lockcore.Locker {
	c := s.newClient()
	s.is("Close", c.locker.Close(), nil)
	var err error
	c.locker, err = lockcore.New(c.nodes[:n], s.plan.mutation)
	s.is("the Locker", err, nil)
	return c.locker
}

func rejectedWith(err error, cause string) bool {
	return errors.Is(err, lockcore.ErrNoQuorum) && strings.HasPrefix(err.Error(), "cannot acquire ") && strings.Contains(err.Error(), cause)
}

// The node with the holder replies last, after the added nodes have given a quorum. Connecting to it
// takes several node timeouts.
func TestAHolderWithAnotherListIsSeen(t *testing.T) {
	t.Parallel()
	variants := map[string]lockcore.Option{"": nil}
	if lockcore.CanMutate() {
		for _, name := range []string{"any node list", "first quorum"} {
			variants[name] = lockcore.Mutation(t, name)
		}
	}
	for name, mutation := range variants {
		for _, c := range []struct{ first, then int }{{1, 3}, {2, 5}} {
			playUnused(t, 5, mutation, func(s *scene) {
				k, err := s.listing(c.first).Acquire(background, "job")
				s.is("the holder", err, nil)
				s.is("another name", s.listing(c.then).Do(background, "other", noWork, lockcore.WithWait(time.Minute)), nil)
				l := s.listing(c.then)
				for _, link := range s.clients[len(s.clients)-1].links[:c.first] {
					link.latency = 15 * time.Millisecond
				}
				s.untilVoting(c.then)
				for try := range 2 {
					err := l.Do(background, "job", noWork)
					seen := rejectedWith(err, fmt.Sprintf("has this lock with another node list (length %d, not %d)", c.first, c.then))
					if seen != (name == "") {
						t.Errorf("mutation %q, %+v, try %d: %v", name, c, try, err)
					}
					s.until("the withdrawal of the attempt", 100*time.Millisecond, func(i int) bool { return i < c.first || s.stored(i, "lock:job") == "" })
				}
				s.is("the release", k.Release(background), nil)
				s.is("the free lock", l.Do(background, "job", noWork), nil)
			})
		}
	}
}

// lossWithin returns why a lock has ended within a time, or nil.
func lossWithin(k *lockcore.Lock, limit time.Duration) error {
	select {
	case <-k.Done():
	case <-time.After(limit):
	}
	return k.Err()
}

func isLostTo(err error, cause string) bool {
	lost, ok := errors.AsType[*lockcore.LostError](err)
	return ok && lost.Reason == lockcore.LossTaken && strings.Contains(err.Error(), cause)
}

// holdOnFirstNode has a client that lists only the first node acquire "job".
func (s *scene) holdOnFirstNode() {
	_, err := s.listing(1).Acquire(background, "job", tenMinutes)
	s.is("the holder", err, nil)
}

// The process with three nodes has had the lock before, so it returns at its quorum.
func TestALateReplyWithAnotherListEndsTheLock(t *testing.T) {
	t.Parallel()
	for _, mutation := range lockcore.Variants(t, "late list ignored") {
		playUnused(t, 3, mutation, func(s *scene) {
			three := s.listing(3)
			s.is("the first use", three.Do(background, "job", noWork), nil)
			s.untilFree("job")
			synctest.Wait() // until nothing reads the latency
			// A round trip takes up to four times this, and a node that exceeds the node timeout is passed over.
			s.clients[0].links[0].latency = 10 * time.Millisecond
			s.holdOnFirstNode()
			k, err := three.Acquire(background, "job")
			if err != nil {
				t.Error(err)
				return
			}
			loss := lossWithin(k, 500*time.Millisecond) // before the first regular renewal
			if isLostTo(loss, "(length 1, not 3)") != (mutation == nil) {
				t.Errorf("mutated: %v: %v", mutation != nil, loss)
			}
			s.is("the release", k.Release(background), loss)
			if mutation != nil {
				return
			}
			if err := three.Do(background, "job", noWork); !rejectedWith(err, "(length 1, not 3)") {
				t.Errorf("the next use: %v", err)
			}
		})
	}
}

// The first node loses the entry, and grants the lock to a client that lists no other node.
func TestARenewalThatShowsAnotherListEndsTheLock(t *testing.T) {
	t.Parallel()
	playUnused(t, 3, nil, func(s *scene) {
		time.Sleep(3 * time.Second) // a server that has just started would grant only after the next renewal
		k := s.acquire("job")
		s.nodes[0].redis.Del(k.Key())
		s.holdOnFirstNode()
		loss := lossWithin(k, s.plan.ttl/2)
		if !isLostTo(loss, "(length 1, not 3)") {
			t.Errorf("the loss: %v", loss)
		}
	})
}

// The distant node has a leftover when the acquire arrives, and its reply comes after the quorum.
func TestANodeThatRefusesLateGetsTheEntry(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		l := s.process()
		s.clients[0].links[0].latency = 3 * time.Millisecond
		s.is("the first use", l.Do(background, "other", noWork), nil)
		time.Sleep(time.Second)
		s.leave(0, 40*time.Millisecond)
		k, err := l.TryAcquire(background, "job")
		if err != nil {
			t.Error(err)
			return
		}
		s.until("the put-back", s.plan.ttl/10, func(i int) bool { return s.stored(i, k.Key()) == k.Token().String() })
	})
}

func TestDifferentListsShareNodes(t *testing.T) {
	t.Parallel()
	playUnused(t, 3, nil, func(s *scene) {
		const floor = "lock:fence:lock:dlock-floor:{0}"
		s.is("a stored floor", s.nodes[0].redis.Set(floor, "0 5"), nil)
		one, three := s.listing(1), s.listing(3)
		s.is("one node", one.Do(background, "a", func(context.Context, int64) error {
			return three.Do(background, "b", func(context.Context, int64) error {
				if err := one.Do(background, "b", noWork); !rejectedWith(err, "(length 3, not 1)") {
					t.Errorf("the same name: %v", err)
				}
				return one.Do(background, "c", noWork)
			})
		}), nil)
		s.untilFree("b")
		s.is("the same name, once it is free", one.Do(background, "b", noWork), nil)
		s.exit()
		got := s.stored(0, floor)
		if !strings.HasSuffix(got, " 0") || strings.HasPrefix(got, "0 ") { // 0.21.0 needs the second number
			t.Errorf("the floor is %q", got)
		}
	})
}

// A claim in an open slot has such a token. It costs its node's vote, and no more.
func TestATokenWithoutANumberShowsNoOtherList(t *testing.T) {
	t.Parallel()
	playUnused(t, 3, nil, func(s *scene) {
		claim := lockcore.Token{UUID: uuid.New(), Owner: "claimant:1"}.String()
		s.is("the claim", s.nodes[0].redis.Set("lock:job", claim), nil)
		k, err := s.process().Acquire(background, "job")
		if err != nil {
			t.Error(err)
			return
		}
		s.is("the renewals", lossWithin(k, s.plan.ttl), nil)
		s.is("the release", k.Release(background), nil)
	})
}

// playHung plays a scene in which one of three nodes hangs. l has not acquired a lock yet.
func playHung(t *testing.T, play func(s *scene, l *lockcore.Locker)) {
	p := restartPlan(3, nil)
	p.ttl, p.nodeTimeout = 10*time.Second, 900*time.Millisecond
	p.play(t, func(s *scene) {
		s.nodes[2].site.hung.close()
		defer s.nodes[2].site.hung.open()
		play(s, s.process())
	})
}

// The scenes' nodes have a command timeout of a second.
func TestWhatAHungNodeCostsAnAcquisition(t *testing.T) {
	t.Parallel()
	for deadline, first := range map[time.Duration]time.Duration{time.Hour: time.Second, 400 * time.Millisecond: 200 * time.Millisecond} {
		playHung(t, func(s *scene, l *lockcore.Locker) {
			for i, want := range []time.Duration{first, 0, 0} {
				ctx, cancel := context.WithTimeout(background, deadline)
				began := time.Now()
				s.is("the work", l.Do(ctx, fmt.Sprint("orders:", i), noWork), nil)
				took := time.Since(began)
				cancel()
				if took < want || took > want+40*time.Millisecond {
					t.Errorf("deadline %v, acquisition %d: took %v, want %v", deadline, i, took, want)
				}
				time.Sleep(time.Duration(i) * time.Minute) // until the node has stopped counting as slow
			}
		})
	}
}

// The times are those of the bubble.
func TestOnlyTheFirstAcquisitionWaitsForADistantNode(t *testing.T) {
	t.Parallel()
	const oneWay = 50 * time.Millisecond
	p := restartPlan(3, nil)
	p.ttl, p.nodeTimeout = 10*time.Second, time.Second
	p.play(t, func(s *scene) {
		l := s.process()
		s.clients[0].links[0].latency = oneWay
		for i := range 4 {
			began := time.Now()
			s.is("the work", l.Do(background, fmt.Sprint("orders:", i), noWork), nil)
			took := time.Since(began)
			if took > oneWay != (i == 0) {
				t.Errorf("acquisition %d took %v", i, took)
			}
			time.Sleep(time.Second)
		}
		ctx, cancel := context.WithTimeout(background, oneWay/2)
		defer cancel()
		s.is("a deadline before the distant reply", l.Do(ctx, "job", noWork), nil)
	})
}

// The node that has not replied may show another holder, so the quorum of a first acquisition is no grant yet.
func TestGivingUpBeforeAllNodesHaveRepliedIsNoGrant(t *testing.T) {
	t.Parallel()
	for _, want := range []error{context.Canceled, lockcore.ErrClosed} {
		playHung(t, func(s *scene, l *lockcore.Locker) {
			ctx, cancel := context.WithCancel(background)
			defer cancel()
			time.AfterFunc(100*time.Millisecond, func() {
				if want == lockcore.ErrClosed {
					s.is("Close", l.Close(), nil)
				}
				cancel()
			})
			_, err := l.Acquire(ctx, "job")
			s.is("the acquisition", err, want)
			s.until(fmt.Sprint("the withdrawal after ", want), 10*time.Millisecond, func(i int) bool { return i == 2 || s.stored(i, "lock:job") == "" })
		})
	}
}

// The order of docs/reference/lock.md: the dead node is removed first, so no quorum needs the new one.
func TestADeadNodeIsReplacedWithoutAStall(t *testing.T) {
	t.Parallel()
	playUnused(t, 4, nil, func(s *scene) {
		s.is("the first list", s.listing(3).Do(background, "job", noWork), nil)
		s.untilFree("job") // the release returns at its quorum, and the next list needs both other nodes
		s.nodes[2].site.crash()
		for _, list := range [][]int{{0, 1}, {0, 1, 3}} {
			c := s.newClient()
			s.is("Close", c.locker.Close(), nil)
			var nodes []*node.Node
			for _, i := range list {
				nodes = append(nodes, c.nodes[i])
			}
			var err error
			c.locker, err = lockcore.New(nodes)
			s.is("the Locker", err, nil)
			s.is(fmt.Sprint("the list ", list), c.locker.Do(background, "job", noWork, lockcore.WithWait(0)), nil)
		}
	})
}

// The steps of docs/reference/lock.md: grow from one node to three, replace one, and shrink to one again.
// In each step clients of both lists contend for one lock.
func TestTheNodeListChangesUnderLoad(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	onEach(t, 4, func(t *testing.T, d *deployment) {
		var holders, newest atomic.Int64
		work := func(_ context.Context, fence int64) error {
			defer holders.Add(-1)
			if n, before := holders.Add(1), newest.Swap(fence); n > 1 || fence <= before {
				t.Errorf("%d holders, fencing token %d after %d", n, fence, before)
			}
			time.Sleep(time.Millisecond) // so that an overlap has time to show
			return nil
		}
		start := func(list []int) (grants *atomic.Int64, stop func()) {
			var nodes []*node.Node
			for _, i := range list {
				nodes = append(nodes, d.nodes[i])
			}
			owner := lockcore.WithOwner(fmt.Sprint("list-of-", len(list)))
			l := (&deployment{t: t, nodes: nodes}).locker(lockcore.WithBrief(time.Second), lockcore.WithTTL(5*time.Second), owner)
			ctx, cancel := context.WithCancel(background)
			var workers sync.WaitGroup
			grants = new(atomic.Int64)
			for range 2 {
				workers.Go(func() {
					for ctx.Err() == nil {
						if l.Do(ctx, "job", work) == nil {
							grants.Add(1)
						}
					}
				})
			}
			stop = func() { cancel(); workers.Wait(); l.Close() }
			t.Cleanup(stop)
			return grants, stop
		}
		old, stopOld := start([]int{0})
		for _, list := range [][]int{{0, 1}, {0, 1, 2}, {0, 1, 2, 3}, {1, 2, 3}, {2, 3}, {3}} {
			next, stopNext := start(list)
			isVoting := func(i int) bool { return len(list) == 1 || strings.HasPrefix(d.stored("lock:node")[i], "0 ") }
			labtest.Eventually(t, fmt.Sprint("the admission of the last node of ", list), func() bool { return isVoting(list[len(list)-1]) })
			oldBefore, nextBefore := old.Load(), next.Load()
			labtest.Eventually(t, fmt.Sprint("grants to both lists at ", list), func() bool { return old.Load() > oldBefore+10 && next.Load() > nextBefore+10 })
			stopOld()
			// A recovery may have copied an old client's lease to the added node, which that client does not release.
			labtest.Eventually(t, "the end of the old list's locks", func() bool {
				return !slices.ContainsFunc(d.stored("lock:job"), func(value string) bool {
					return value != "" && !strings.HasSuffix(value, fmt.Sprint("/list-of-", len(list)))
				})
			})
			old, stopOld = next, stopNext
		}
	})
}
