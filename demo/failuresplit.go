package demo

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"dlock/lockcore"
	"dlock/lockcore/oneline"
)

// racer is a client in one call of Acquire. The race decides only when each of its requests
// reaches a node: the releases, the pause and the retry are the lock core's own.
type racer struct {
	*seller
	// refusal is why its first attempt failed, nil until it has.
	refusal atomic.Pointer[lockcore.NotAcquiredError]
	// err is what Acquire returned, once ended is set.
	err   error
	ended atomic.Bool
}

// race starts a client's Acquire, with its requests to the running nodes delayed.
func (s *shop) race(c *seller, waiting lockcore.Option) *racer {
	r := &racer{seller: c}
	if s.err != nil {
		return r
	}
	for i, link := range c.links {
		link.gated.Store(!s.votes[i].Dead)
	}

	observer := lockcore.Observer{Refused: func(_ string, reason error) {
		if refusal, ok := errors.AsType[*lockcore.NotAcquiredError](reason); ok {
			r.refusal.CompareAndSwap(nil, refusal)
		}
	}}
	ctx, cancel := context.WithCancel(s.ctx)
	returned := make(chan struct{})
	go func() {
		defer close(returned)
		c.lock, r.err = c.locker.Acquire(ctx, s.resource, waiting, lockcore.WithObserver(observer),
			lockcore.WithTTL(shopTTL), lockcore.WithNodeTimeout(reproduceLimit), lockcore.WithWatchdog(false))
		r.ended.Store(true)
	}()

	s.cleanup(func() error {
		cancel()
		r.endDelay()
		<-returned
		return nil
	})
	return r
}

func (r *racer) endDelay() {
	for _, link := range r.links {
		link.open()
	}
}

// deliver lets a client's next request reach each of some nodes.
func (s *shop) deliver(r *racer, nodes []int) {
	for _, i := range nodes {
		s.until(r.name+"'s request to "+nodeName(i), func() bool { return r.links[i].pass() })
	}
}

// losesVote delivers a client's request to the nodes that have voted for the other client,
// and returns the number of votes that it has counted.
func (s *shop) losesVote(r *racer, nodes []int) int {
	s.deliver(r, nodes)
	s.until(r.name+"'s failed attempt", func() bool { return r.refusal.Load() != nil })
	if s.err != nil {
		return 0
	}
	votes := r.refusal.Load().Votes
	s.mark(r.seller, LaneIdle, "no quorum", fmt.Sprintf("has %d votes, needs %d", votes, s.need))
	return votes
}

// finish ends a client's delay, and checks that its Acquire returns the wanted error, or nil.
func (s *shop) finish(r *racer, want error) {
	r.endDelay()
	s.until("the end of "+r.name+"'s acquisition", r.ended.Load)
	s.do(func() error {
		if !errors.Is(r.err, want) {
			return oneline.Join(fmt.Errorf("the expected end of %s's acquisition: %w", r.name, errTooSlow), r.err)
		}
		return nil
	})
}

// playSplitVote has two clients race for a free lock. They can both miss the quorum only if
// an even number of nodes votes, so one of the five is down.
func playSplitVote(ctx context.Context, r *recorder, fixed bool) error {
	s := &shop{recorder: r, ctx: ctx, resource: "job"}
	nodes := s.startNodes(5, r.kind)
	// The order of the lanes puts each client beside the nodes that it reaches first.
	alice := s.addSeller("Alice", nodes)
	for i, n := range nodes {
		s.addNodes(nodeName(i), n)
	}
	bob := s.addSeller("Bob", nodes)
	nearAlice := []int{0, 1}
	nearBob := []int{3, 4}
	s.do(nodes[2].Kill)
	s.await("--x--")

	waiting := lockcore.WithWait(0)
	if fixed {
		waiting = lockcore.WithoutWait()
	}
	a := s.race(alice, waiting)
	b := s.race(bob, waiting)

	s.deliver(a, nearAlice)
	s.await("aax--")
	s.mark(alice, LaneIdle, "2 votes", "waiting for n4 and n5")
	s.step(a.name, "n2", "Both send their requests. Alice's reach n1 and n2 first.")

	s.deliver(b, nearBob)
	s.await("aaxbb")
	s.mark(bob, LaneIdle, "2 votes", "waiting for n1 and n2")
	s.step(b.name, "n4", "Bob's reach n4 and n5 first. The votes are split.")

	votes := s.losesVote(a, nearBob)
	s.await("aaxbb")
	s.step(a.name, "n5", "n4 and n5 reject Alice. She has %d votes, but the quorum is %d.", votes, s.need)

	votes = s.losesVote(b, nearAlice)
	s.await("aaxbb")
	s.step(b.name, "n1", "n1 and n2 reject Bob. He has %d votes, so neither has a quorum.", votes)

	s.deliver(a, nearAlice)
	s.deliver(b, nearBob)
	s.await("--x--")
	if !fixed {
		s.finish(a, lockcore.ErrNotAcquired)
		s.finish(b, lockcore.ErrNotAcquired)
		s.mark(alice, LaneHarm, "gives up", "")
		s.mark(bob, LaneHarm, "gives up", "")
		s.step("", "", "Both release their votes and give up, although the lock is free.")
		s.trace.Result = "Neither client acquired the lock, so neither runs the job."
		s.trace.Damaged = true
		return s.conclude("A rejection does not prove that another client has a quorum.")
	}

	s.mark(alice, LaneIdle, "backs off", "will retry")
	s.mark(bob, LaneIdle, "backs off", "will retry")
	s.step("", "", "Both back off: they release their votes and pause for a random time.")

	s.finish(a, nil)
	s.await("aaxaa")
	s.mark(alice, LaneHolds, "holds", "quorum reached (4 of 5)")
	s.step(a.name, "n5", "Alice's retry arrives first. She gets 4 votes and holds the lock.")

	s.finish(b, lockcore.ErrNotAcquired)
	s.await("aaxaa")
	s.stillHolds(alice)
	s.mark(bob, LaneIdle, "rejected", "lock held by alice")
	s.step(b.name, "n1", "Bob's retry finds Alice on a quorum of the nodes, so he stops.")
	s.trace.Result = "Exactly one client acquired the lock."
	return s.conclude("The random pause makes it unlikely that both retry at the same time.")
}
