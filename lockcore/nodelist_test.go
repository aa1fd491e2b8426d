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
	"time"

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
	return errors.Is(err, lockcore.ErrNoQuorum) && strings.Contains(err.Error(), cause)
}

func TestANodeWithLocksIsNotPartOfANewDeployment(t *testing.T) {
	t.Parallel()
	for _, mutation := range []lockcore.Option{nil, lockcore.Mutations["used is new"]} {
		for _, name := range []string{"job", "other"} {
			playUnused(t, 3, mutation, func(s *scene) {
				old := s.listing(1)
				s.is("the holder", old.Do(background, "job", func(context.Context, int64) error {
					err := s.listing(3).Do(background, name, noWork)
					if rejectedWith(err, `has the lock "lock:job" of a client that lists fewer nodes`) != (mutation == nil) {
						t.Errorf("mutated: %v, %s: %v", mutation != nil, name, err)
					}
					return nil
				}), nil)
				if mutation == nil {
					s.is("the old list", old.Do(background, "job", noWork), nil)
					s.is("the new list, while no lock is held", s.listing(3).Do(background, name, noWork), nil)
				}
			})
		}
	}
}

func TestNodesRejectAListThatDiffersByTwo(t *testing.T) {
	t.Parallel()
	for _, mutation := range []lockcore.Option{nil, lockcore.Mutations["any node list"]} {
		for _, c := range []struct{ first, then int }{{3, 1}, {3, 5}, {5, 3}, {2, 5}} {
			playUnused(t, 5, mutation, func(s *scene) {
				s.is("the first list", s.listing(c.first).Do(background, "job", noWork), nil)
				s.exit()
				err := s.listing(c.then).Do(background, "job", noWork, lockcore.WithWait(time.Minute))
				if rejectedWith(err, fmt.Sprintf("clients list %d nodes, not %d", c.first, c.then)) != (mutation == nil) {
					t.Errorf("mutated: %v, %+v: %v", mutation != nil, c, err)
				}
				if mutation != nil {
					return
				}
				s.is("the first list again", s.listing(c.first).Do(background, "job", noWork), nil)
				s.exit()
				for _, n := range s.nodes {
					n.redis.Del("lock:node")
					n.redis.Del("lock:fence:lock:dlock-floor:{0}")
				}
				s.is("after the reset", s.listing(c.then).Do(background, "job", noWork, lockcore.WithWait(0)), nil)
			})
		}
	}
}

// The steps of docs/locking.md: grow from one node to three, replace one, and shrink to one again.
// In each step clients of both lists contend for one lock.
func TestTheNodeListChangesUnderLoad(t *testing.T) {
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
