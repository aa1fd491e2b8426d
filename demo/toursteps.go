package demo

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"dlock/lockcore"
	"dlock/lockcore/oneline"
)

// What the steps of the tour do, in the order of [Steps].

func showOneKey(s *stage) {
	s.take(s.alice, longLease)
	s.say("a", "Alice stores the key with SET NX, which works only if it does not exist.")

	s.refused()
	s.is("bob", "REJECTED", "the key exists")
	s.say("a", "Bob sends the same command, and is rejected. He must stay out.")

	s.release(s.alice)
	s.is("alice", "DONE", "")
	s.is("bob", "idle", "")
	s.say("-", "Alice finishes her work and deletes her key, which releases the lock.")

	s.take(s.bob, longLease)
	s.end("b", "Bob tries again, and acquires the lock.")
}

func showLease(s *stage) {
	s.take(s.alice, s.ttl)
	s.holds("alice", "until the TTL expires")
	s.say("a", "Alice acquires the lock with a short TTL, and never releases it.")
	s.expire("the TTL has run out")
	s.end("-", "The TTL has expired. The lock is free again.")
}

func showRenewal(s *stage) {
	s.settle(s.ttl, lockcore.WithWatchdog(true))
	began := time.Now()
	s.say("a", "Alice acquires the lock with the same short TTL and starts working.")

	s.until("her work takes longer than the TTL", func() bool {
		return time.Since(began) > s.ttl && s.alice.lock.Renewals() > 0
	})
	s.stillHolds(s.alice)
	s.holds("alice", "renewed by the watchdog")
	s.say("a", "Without renewal, the lock would have expired by now.") // the renewals stay visible
}

func showRefusal(s *stage) {
	s.settle(longLease)
	s.refused()
	s.is("bob", "REJECTED", "lock held by alice")
	s.say("aaaaa", "Bob is rejected: Alice holds the lock.")

	got := make(chan error, 1)
	if s.err == nil {
		go func() { got <- s.tryLock(s.bob, longLease, lockcore.WithWait(tourPatience)) }()
	}
	queue := lockcore.CompanionKey(lockcore.DefaultPrefix, lockcore.QueueCompanion, s.key())
	s.until("bob in the queue", func() bool {
		return !slices.ContainsFunc(s.nodes, func(n stageNode) bool { return n.client.ZCard(s.ctx, queue).Val() != 1 })
	})
	s.is("bob", "WAITING", "first in the queue")
	s.say("aaaaa", "Bob waits. The nodes add him to a queue.")

	s.release(s.alice)
	s.do(func() error { return <-got })
	s.awaitLongTTL()
	s.is("alice", "DONE", "")
	s.holds("bob", "")
	s.end("bbbbb", "Alice releases the lock, and the nodes grant it to Bob.")
}

func showDeadHolder(s *stage) {
	s.settle(s.ttl, lockcore.WithWatchdog(true))
	s.partition(s.alice, 0)
	s.is("alice", "PARTITIONED", "cannot renew or release")
	s.say("aaaaa", "Alice is partitioned. Her keys stay for the rest of the TTL.")

	s.expire("must stop working")
	s.say("-----", "The TTL expires. Her program is still running and detects the expiry.")

	s.bobTakesOver()
	s.end("bbbbb", "Bob acquires the lock.")
}

// inSlowMotion is a step that traces an attempt of Alice's. It adds all snapshots at once, since
// the attempt is over already: the screen plays them at its own pace.
func inSlowMotion(fail bool) func(*stage) {
	return func(s *stage) {
		t := tracer{resource: s.resource}
		for _, n := range s.given {
			t.nodes = append(t.nodes, tracedNode{Node: n})
		}
		if fail {
			t.cutToMinority()
		}

		var a Acquisition
		s.do(func() (err error) {
			if a, err = t.run(s.ctx, s.rand); err == nil && t.disturbed(a) {
				return fmt.Errorf("%w: a node that Alice can reach did not reply in time", errTooSlow)
			}
			return err
		})
		if fail {
			s.read(s.nodes, "-----")
		}
		if s.err == nil {
			s.tour.tell(func(t *TourStatus) { t.Lines, t.Moments = a.moments(s.resource) })
		}
	}
}

func showMinority(s *stage) {
	s.settle(longLease)
	s.say("aaaaa", "%s are down.", s.kill(2))

	s.do(func() error { return s.alice.lock.Extend(s.ctx) })
	s.holds("alice", "quorum reached (3 of 5)")
	s.say("aaaaa", "Alice renews her lock on the other three.")

	s.resource = "tour:invoice"
	s.take(s.bob, longLease)
	s.end("bbbbb", "Bob acquires another lock, %s, on the same three.", s.resource)
}

// twoVotesRule is what two steps teach, in the same words.
const twoVotesRule = "Two votes cannot renew a lock, so Alice holds it only until its TTL runs out"

func showNoQuorum(s *stage) {
	s.settle(2*s.ttl, lockcore.WithWatchdog(true)) // it has to last for two moments
	s.is("alice", "CANNOT RENEW", "lock held until its TTL expires")
	s.say("aaaaa", "%s are down. %s.", s.kill(3), twoVotesRule)

	s.do(func() error {
		_, err := s.bob.locker.TryAcquire(s.ctx, "tour:invoice",
			lockcore.WithTTL(longLease), lockcore.WithNodeTimeout(s.ttl/2))
		if !errors.Is(err, lockcore.ErrNoQuorum) {
			return oneline.Join(errors.New("bob's attempt did not report a missing quorum"), err)
		}
		return nil
	})
	s.is("bob", "CANNOT ACQUIRE", "tour:invoice is free, but there is no quorum")
	s.say("aaaaa", "Bob cannot acquire another lock: %d of %d nodes must reply.", s.need, tourNodes)

	s.expire("the TTL has run out")
	// Her attempts to renew may keep the two votes alive for one more lease.
	s.end("?????", "The TTL of her last renewal with a quorum runs out, and Alice loses the lock.")
}

// replay is a step that runs one of [Failures] at full speed, and shows it at the tour's pace.
func replay(name string, fixed bool) func(*stage) {
	return func(s *stage) {
		s.do(func() error {
			f, err := findFailure(name)
			if err != nil {
				return err
			}
			trace, err := f.reproduce(s.ctx, Config{Kind: s.kind}, fixed, s.given...)
			if err != nil {
				return err
			}
			if trace.Damaged == fixed {
				return fmt.Errorf("unexpected result: %s", trace.Result)
			}

			for i, step := range trace.Steps {
				s.add(step.Text, trace.moments[i])
				if !sleep(s.ctx, s.pace) {
					return s.ctx.Err()
				}
			}
			s.add(trace.Result, trace.moments[len(trace.moments)-1])
			return nil
		})
	}
}

// loseData has n3 lose one of the three votes with which Alice holds the lock.
func (s *stage) loseData() {
	s.say("aaa--", "Alice cannot reach n4 and n5. She holds the lock with three votes.")
	s.do(func() error { return s.given[2].Restart(s.ctx, true) })
	s.holds("alice", "unaware that n3 lost the key")
	s.say("aa---", "n3 crashes and restarts empty. It has lost her key.")
}

func showEmptyNode(s *stage) {
	// A client's first acquisition waits for all nodes, for up to a quarter of its TTL.
	s.partition(s.alice, s.need)
	var acquiring sync.WaitGroup
	var err error
	acquiring.Go(func() { err = s.tryLock(s.alice, 4*s.ttl) })
	s.is("alice", "WAITING", "for n4 and n5 to reply or time out")
	s.say("aaa--", "Alice requests the lock. Three nodes vote, and she waits for n4 and n5.")
	acquiring.Wait()
	s.do(func() error { return err })
	s.holds("alice", "")

	s.loseData()
	s.take(s.bob, longLease)
	s.stillHolds(s.alice)
	s.plays(Role{Name: "alice", Does: "HOLDS " + s.resource, Note: "unaware that the lock is lost", Harm: true})
	s.plays(Role{Name: "bob", Does: "HOLDS " + s.resource, Note: "two clients in the critical section", Harm: true})
	s.end("aabbb", "Bob locks n3, n4 and n5, also a quorum. The lock has two holders.")
}

func showQuarantine(s *stage) {
	// Two moments must fit into the usual lease: a longer lock would be copied back to n3.
	s.pace = min(s.pace, lockcore.DefaultTTL/4)
	s.quarantine = true
	s.cast()

	// A first lock marks the nodes as in use. A node without that mark has lost its data.
	s.settle(lockcore.DefaultTTL, lockcore.WithWait(lockcore.DefaultWait))
	s.release(s.alice)
	s.read(s.nodes, "-----")

	s.onBareQuorum(lockcore.DefaultTTL)
	s.loseData()
	s.refused()
	s.stillHolds(s.alice) // or the refusal proves nothing
	s.is("alice", "CANNOT RENEW", "lock held until its TTL expires")
	s.is("bob", "REJECTED", "quorum not reached")
	s.end("aaq--", "Bob gets only two votes, since n3 is quarantined, and deletes his keys. %s, as in step 9.",
		twoVotesRule)
}

func showTwoSteps(s *stage) {
	s.resource = "tour:report"
	s.roles[0].Name = "carol"
	server := s.nodes[0].client

	s.do(func() error { return server.SetNX(s.ctx, s.key(), "carol", 0).Err() })
	s.holds("carol", "about to send EXPIRE")
	s.say("c", "SETNX stores Carol's name, without a TTL.")

	s.is("carol", "CRASHED", "EXPIRE was never sent")
	s.say("c", "Carol crashes. Her lock has no TTL, so it never expires.")

	s.do(func() error { return server.SetNX(s.ctx, s.key(), "bob", longLease).Err() })
	s.plays(Role{Name: "bob", Does: "REJECTED", Note: "until the key is deleted manually", Harm: true})
	s.end("c", "Bob is blocked forever. The fix is one atomic command that also sets the TTL: SET key value NX PX ttl.")
}

func showSummary(s *stage) {
	s.onBareQuorum(s.ttl)
	hers := s.alice.token()
	s.holds("alice", fmt.Sprint("fencing token ", hers))
	s.say("aaa--", "QUORUM: a majority of the nodes. Alice has 3 of 5 votes, so no other client can have 3. "+
		"This works even if two nodes are down.")

	s.expire(fmt.Sprint("fencing token ", hers))
	s.say("-----", "TTL: the time after which a lock expires. Alice did not renew hers, so the lock is free again.")

	s.bobTakesOver()
	s.holds("bob", fmt.Sprint("fencing token ", s.bob.token()))
	s.end("bbbbb", "FENCING TOKEN: a number that increases with each holder. "+
		"Once the database has seen token %d, it rejects writes with token %d.", s.bob.token(), hers)
}
