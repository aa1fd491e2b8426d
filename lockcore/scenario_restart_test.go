package lockcore_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

// playRestarts plays on fake time with nodes that report their restarts.
func playRestarts(t *testing.T, nodes int, mutation lockcore.Option, play func(s *scene)) {
	restartPlan(nodes, mutation).play(t, play)
}

func restartPlan(nodes int, mutation lockcore.Option) plan {
	return plan{
		nodes: nodes, ttl: 3 * time.Second, nodeTimeout: 50 * time.Millisecond, latency: time.Millisecond,
		calm: true, identified: true, mutation: mutation,
	}
}

// play plays a scene on nodes that have granted a lock before.
func (p plan) play(t *testing.T, play func(s *scene)) {
	p.bubble(t, func(b *bubble) {
		s := &scene{bubble: b, t: t}
		s.is("the first lock", s.try("first"), nil)
		s.exit()
		play(s)
		s.exit()
		time.Sleep(time.Minute) // for pools that still try to connect
	})
}

func (s *scene) acquire(name string, opts ...lockcore.Option) *lockcore.Lock {
	s.t.Helper()
	k, err := s.process().Acquire(background, name, opts...)
	if err != nil {
		panic(err) // Fatal would leave the bubble's goroutines behind
	}
	time.Sleep(10 * time.Millisecond) // the grant reaches the last node
	return k
}

// exit closes all clients, so that hours pass without their timers.
func (s *scene) exit() {
	for _, c := range s.clients {
		c.close()
	}
	s.clients = nil
}

func (s *scene) saveAll() (all []snapshot) {
	for _, n := range s.nodes {
		all = append(all, n.save())
	}
	return all
}

// carrying counts the nodes that have a lock's entry.
func (s *scene) carrying(k *lockcore.Lock) (nodes int) {
	for i := range s.nodes {
		if s.stored(i, k.Key()) == k.Token().String() {
			nodes++
		}
	}
	return nodes
}

// granted reports whether a new client gets a lock within the time.
func (s *scene) granted(name string, wait time.Duration) bool {
	return s.grantedTo(s.process(), name, lockcore.WithWait(wait))
}

// grantedTo reports whether the work of a client has run. The error of Do would hide a second holder
// whose release meets the entry of the first.
func (s *scene) grantedTo(l *lockcore.Locker, name string, wait lockcore.Option) (ran bool) {
	err := l.Do(background, name, func(context.Context, int64) error {
		ran = true
		return nil
	}, wait)
	if ran && s.plan.mutation == nil {
		s.is("the hold of "+name, err, nil)
	}
	return ran
}

var unrenewed = lockcore.WithWatchdog(false)

func TestALongLeaseSurvivesRestartsFromOldSnapshots(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	long := lockcore.WithTTL(10 * time.Minute)
	twoNodes := func(s *scene, old []snapshot) {
		for i := range 2 {
			s.nodes[i].restart(old[i])
			time.Sleep(6 * time.Second)
		}
	}
	for name, play := range map[string]func(s *scene){
		"taken after the snapshot": func(s *scene) {
			old := s.saveAll()
			s.acquire("job", long, unrenewed)
			twoNodes(s, old)
		},
		"lengthened after the snapshot": func(s *scene) {
			k := s.acquire("job", unrenewed)
			old := s.saveAll()
			time.Sleep(2 * time.Second)
			_, err := s.process().Attach(background, "job", k.Token(), k.Fence(), long, unrenewed)
			s.is("the longer lease", err, nil)
			time.Sleep(10 * time.Millisecond)
			twoNodes(s, old)
		},
		"renewed after the snapshot": func(s *scene) {
			k := s.acquire("job", long, unrenewed)
			old := s.saveAll()
			time.Sleep(9 * time.Minute)
			s.is("the renewal", k.Extend(background), nil)
			twoNodes(s, old)
			s.granted("other", 15*time.Second)
			time.Sleep(time.Minute)
		},
		"expired in the snapshot": func(s *scene) {
			k := s.acquire("job", long, unrenewed)
			old := s.saveAll()
			time.Sleep(9 * time.Minute)
			s.is("the renewal", k.Extend(background), nil)
			time.Sleep(2 * time.Minute)
			twoNodes(s, old)
		},
		"every node, twice": func(s *scene) {
			old := s.saveAll()
			s.acquire("job", long, unrenewed)
			for i := range 6 {
				s.nodes[i%3].restart(old[i%3])
				s.granted("other", time.Second)
				time.Sleep(15 * time.Second)
			}
		},
		"emptied and marked by a holder of a short lock": func(s *scene) {
			short := s.acquire("short")
			s.acquire("job", long, unrenewed)
			for i := range 2 {
				s.forget(i)
				time.Sleep(18 * time.Second)
			}
			s.is("the short lock", short.Release(background), nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			playRestarts(t, 3, nil, func(s *scene) {
				play(s)
				if s.granted("job", 15*time.Second) {
					t.Error("a second client was granted the lock")
				}
				if !s.granted("other", time.Second) {
					t.Error("other locks are not granted")
				}
			})
		})
	}
}

// The only node that knows of the long lease is down. The others wait for it, however long that takes.
func TestRestartedNodesWaitForAnUnreachableNode(t *testing.T) {
	labtest.NotQuick(t)
	playRestarts(t, 3, nil, func(s *scene) {
		old := s.saveAll()
		s.acquire("job", lockcore.WithTTL(10*time.Minute), unrenewed)
		s.nodes[0].restart(old[0])
		s.nodes[1].restart(old[1])
		time.Sleep(time.Minute)
		s.nodes[2].site.crash()
		_, err := s.process().Acquire(background, "other", lockcore.WithWait(8*time.Second))
		if err == nil || !strings.Contains(err.Error(), "until enough other nodes reply") {
			t.Errorf("while the node is down: %v", err)
		}
		s.nodes[2].site.recover()
		if job, other := s.granted("job", 15*time.Second), s.granted("other", time.Second); job || !other {
			t.Errorf("after its return, the held lock is granted: %v, another: %v", job, other)
		}
	})
}

// In the snapshot a waiter has raised the counter of a node that the holder regains later.
func TestASnapshotsCounterDoesNotEndALease(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		k := s.acquire("job", lockcore.WithTTL(10*time.Minute), unrenewed)
		s.nodes[0].redis.Del(k.Key())
		s.is("a contender", s.try("job"), lockcore.ErrNotAcquired)
		time.Sleep(10 * time.Millisecond)
		old := s.nodes[0].save()
		s.is("the renewal", k.Extend(background), nil)
		time.Sleep(10 * time.Millisecond)
		s.nodes[1].redis.Del(k.Key())
		s.nodes[0].restart(old)
		if s.granted("job", 15*time.Second) {
			t.Error("a second client was granted the lock")
		}
	})
}

// A release misses one node, and another node restarts. It may have lost a put-back, so the
// lease may be held.
func TestALeaseInDoubtBlocksOnlyItsOwnLock(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		k := s.acquire("job", lockcore.WithTTL(time.Hour), unrenewed)
		s.nodes[0].redis.Del(k.Key())
		s.nodes[1].redis.Del(k.Key())
		s.nodes[0].restart(nil)
		if s.granted("job", 15*time.Second) || s.carrying(s.acquire("other")) != 3 {
			t.Error("the lease in doubt was dropped, or the node does not vote")
		}
		s.is("the second release", s.process().ReleaseToken(background, "job", k.Token()), nil)
		s.is("the next client", s.try("job"), nil)
	})
}

func TestHolderAnswersAfterAQuarantine(t *testing.T) {
	playRestarts(t, 3, nil, func(s *scene) {
		s.nodes[0].restart(nil)
		s.nodes[1].restart(nil)
		time.Sleep(time.Minute)
		_, err := s.process().Holder(background, "job")
		s.is("the call that detects the restarts", err, lockcore.ErrNoQuorum)
		s.exit()
		time.Sleep(time.Minute)
		if h, err := s.process().Holder(background, "job"); err != nil || h != (lockcore.Holding{}) {
			t.Errorf("%+v, %v; want a free lock", h, err)
		}
	})
}

func TestAHandOverAfterARestartHasANewFencingToken(t *testing.T) {
	for grows, mutation := range lockcore.Outcomes(t, "stored seed", true, false) {
		p := restartPlan(1, mutation)
		p.trusting = true // a node in quarantine hands nothing over
		p.play(t, func(s *scene) {
			first := s.acquire("job", unrenewed)
			s.exit()
			waiter := make(chan *lockcore.Lock)
			l := s.process()
			link := s.clients[len(s.clients)-1].links[0]
			link.holdsUp = func(request []byte) bool { return bytes.Contains(request, []byte("lock:job")) }
			go func() {
				k, err := l.Acquire(background, "job")
				s.is("the waiter", err, nil)
				waiter <- k
			}()
			time.Sleep(100 * time.Millisecond)
			// From here on the waiter's requests are held up, so its record keeps its seed.
			link.heldUp.close()
			old := s.nodes[0].save()
			marker := s.stored(0, singleMarker)
			s.nodes[0].redis.FlushAll()
			s.is("the marker", s.nodes[0].redis.Set(singleMarker, marker), nil) // or the waiter rejoins in the pause
			second := s.acquire("job", unrenewed)
			s.is("the second client", s.clients[1].locker.Close(), nil)
			s.nodes[0].restart(old)
			for range 100 { // until the waiter has subscribed again
				time.Sleep(10 * time.Millisecond)
				if len(s.nodes[0].redis.PubSubChannels("")) > 0 {
					break
				}
			}
			s.is("the release", s.process().ReleaseToken(background, "job", first.Token()), nil)
			time.Sleep(10 * time.Millisecond)
			link.heldUp.open()
			if third := <-waiter; third != nil && third.Fence() > second.Fence() != grows {
				t.Errorf("fencing token %d after %d; want it to grow: %v", third.Fence(), second.Fence(), grows)
			}
		})
	}
}

func TestAWaiterDoesNotCostAHolderARollingRestart(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	for name, skew := range map[string]time.Duration{"younger ticket": 0, "older ticket": -time.Second} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			playRestarts(t, 3, nil, func(s *scene) {
				k := s.acquire("job")
				l := s.process()
				s.clients[len(s.clients)-1].skew = skew
				waited := make(chan error, 1)
				go func() { waited <- l.Do(background, "job", noWork, lockcore.WithWait(time.Minute)) }()
				for i := range s.nodes {
					time.Sleep(100 * time.Millisecond)
					s.forget(i)
					time.Sleep(7 * time.Second)
					if got := s.carrying(k); got != 3 || k.Err() != nil {
						t.Errorf("after the restart of node %d the lock is on %d nodes: %v", i, got, k.Err())
					}
				}
				s.is("the release", k.Release(background), nil)
				s.is("the waiter", <-waited, nil)
			})
		})
	}
}

// With durable nodes a contender leaves the same counter as an eviction.
func TestAHolderRegainsANodeThatLooksEvicted(t *testing.T) {
	playRestarts(t, 3, lockcore.WithDurable(), func(s *scene) {
		k := s.acquire("job")
		s.nodes[0].redis.Del(k.Key())
		s.is("a contender", s.try("job"), lockcore.ErrNotAcquired)
		for _, want := range []int{2, 3} {
			time.Sleep(s.plan.ttl * 9 / 10)
			if got := s.carrying(k); got != want {
				t.Errorf("the lock is on %d nodes, want %d", got, want)
			}
		}
	})
}

// A waiter may have a node for one round trip just when the holder puts its entry back. That holder
// must get the node by polling, before its first regular renewal.
func TestContendedLocksDoNotStayOnABareQuorum(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	for _, nodes := range labtest.Size([]int{3}, []int{3, 5}) {
		playRestarts(t, nodes, nil, func(s *scene) {
			const clients, rounds = 4, 5
			var partial atomic.Int32
			var working sync.WaitGroup
			for range clients {
				l := s.process()
				working.Go(func() {
					for range rounds {
						s.is("the work", l.DoLocks(background, []string{"job"}, func(_ context.Context, held []*lockcore.Lock) error {
							time.Sleep(100 * time.Millisecond)
							if s.carrying(held[0]) < nodes {
								partial.Add(1)
							}
							s.until("the holder's entry", 2*time.Second, func(i int) bool { return s.stored(i, "lock:job") == held[0].Token().String() })
							return nil
						}, lockcore.WithTTL(10*time.Second)), nil)
					}
				})
			}
			working.Wait()
			t.Logf("%d nodes: %d of %d grants lacked a node", nodes, partial.Load(), clients*rounds)
			if partial.Load() > clients {
				t.Error("that is more than one for each client's first request")
			}
		})
	}
}

func TestATickRunsOnceAfterAQuorumRestartedEmpty(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	for _, c := range []struct {
		nodes         int
		minHold, late time.Duration
	}{
		{3, 0, 3500 * time.Millisecond},
		{5, 2 * time.Second, 3500 * time.Millisecond},
		{3, 5 * time.Minute, 13 * time.Second}, // a long lease: the nodes wait for rounds in flight, then for short leases
	} {
		t.Run(fmt.Sprint(c.nodes, " nodes, hold ", c.minHold), func(t *testing.T) {
			t.Parallel()
			playRestarts(t, c.nodes, nil, func(s *scene) {
				opts := []lockcore.Option{lockcore.WithoutWait(), lockcore.WithMinHold(c.minHold)}
				s.is("the tick before", s.process().Do(background, "tick", noWork, opts...), nil)
				for i := range lockcore.Quorum(c.nodes) {
					s.forget(i)
				}
				s.exit()
				time.Sleep(time.Hour)
				began := time.Now()
				var runs atomic.Int32
				var hosts sync.WaitGroup
				for range 3 {
					l := s.process()
					hosts.Go(func() {
						err := l.Do(background, "tick", func(context.Context, int64) error {
							runs.Add(1)
							if time.Since(began) > c.late {
								t.Errorf("the tick is %v late", time.Since(began))
							}
							time.Sleep(time.Second)
							return nil
						}, opts...)
						if err != nil && !errors.Is(err, lockcore.ErrNotAcquired) {
							t.Error(err)
						}
					})
				}
				hosts.Wait()
				if runs.Load() != 1 {
					t.Errorf("the tick ran %d times", runs.Load())
				}
			})
		})
	}
}

func TestATickDoesNotWaitForItsOwnLeastHold(t *testing.T) {
	playRestarts(t, 3, nil, func(s *scene) {
		s.is("the first host", s.process().Do(background, "tick", noWork, lockcore.WithMinHold(2500*time.Millisecond)), nil)
		s.forget(0)
		s.forget(1)
		s.is("the second host", s.try("tick"), lockcore.ErrNoQuorum)
	})
}

// A script that only extends its lock may be the first client after a quarantine.
func TestAttachAdmitsNodesWhoseQuarantineIsOver(t *testing.T) {
	playRestarts(t, 3, nil, func(s *scene) {
		k := s.acquire("job", tenMinutes, unrenewed)
		s.exit()
		for i, data := range s.saveAll() {
			s.nodes[i].restart(data)
		}
		s.is("during the quarantine", s.attach(k), lockcore.ErrNoQuorum)
		time.Sleep(5 * time.Second)
		s.exit()
		time.Sleep(time.Minute)
		s.is("after the quarantine", s.attach(k), nil)
	})
}

// The caller of dlock acquire gets the token only when the process has ended.
func TestCloseDoesNotOutwaitALockThatIsHandedOn(t *testing.T) {
	playRestarts(t, 3, nil, func(s *scene) {
		long := s.acquire("long", tenMinutes, unrenewed)
		s.exit()
		s.forget(0)
		k := s.acquire("job", lockcore.WithTTL(time.Second), unrenewed)
		s.exit()
		if got := s.carrying(k); got != 2 {
			t.Errorf("after Close the lock is on %d nodes, want 2", got)
		}
		time.Sleep(3 * time.Second)
		s.acquire("next", unrenewed)
		s.exit()
		if got := s.carrying(long); got != 3 {
			t.Errorf("after the next client the long lease is on %d nodes, want 3", got)
		}
	})
}
