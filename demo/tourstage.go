package demo

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"dlock/lockcore"
	"dlock/lockcore/oneline"
)

// stage is the setting of a tour step: healthy, empty nodes and two clients. It is a
// shop without a stock, whose ttl is short enough to be waited out.
type stage struct {
	*shop
	tour       *Tour
	rand       *rand.Rand
	pace       time.Duration
	alice, bob *seller
	// unfollow ends the reading of the newest moment's TTLs.
	unfollow func()

	// What the next moment shows.
	nodes []stageNode
	roles []Role
}

func (t *Tour) raise(ctx context.Context, step int, lease time.Duration) *stage {
	s := &stage{
		shop: &shop{
			recorder: &recorder{kind: t.lab.Kind(), given: t.lab.Nodes(), ttl: lease},
			ctx:      ctx,
			resource: "tour:order",
		},
		tour: t, rand: rand.New(rand.NewPCG(t.config.Seed, uint64(step))), pace: t.config.Pace, unfollow: func() {},
		roles: []Role{{Name: "alice", Does: "idle"}, {Name: "bob", Does: "idle"}},
	}
	s.startNodes(tourNodes, s.kind) // also resets those that the step does not use
	s.given = s.given[:Steps[step].nodeCount()]
	s.nodes = s.addNodes("nodes", s.given...)
	s.cast()
	return s
}

// cast creates new clients for Alice and Bob.
func (s *stage) cast() {
	s.alice = s.addSeller("Alice", s.given)
	s.bob = s.addSeller("Bob", s.given)
}

// take has a client acquire the lock.
func (s *stage) take(c *seller, ttl time.Duration, more ...lockcore.Option) {
	s.do(func() error { return s.tryLock(c, ttl, more...) })
	s.holds(c.name, "")
}

// settle has Alice acquire the lock and waits for the votes beyond her quorum too.
func (s *stage) settle(ttl time.Duration, more ...lockcore.Option) {
	s.take(s.alice, ttl, more...)
	s.read(s.nodes, strings.Repeat("a", len(s.nodes)))
}

// awaitLongTTL waits until the holder has claimed its whole TTL on all nodes. A handover gives only a short one,
// and the nodes beyond the quorum get the claim after the acquisition has returned.
func (s *stage) awaitLongTTL() {
	isShort := func(n stageNode) bool { return n.client.PTTL(s.ctx, s.key()).Val() < longLease/2 }
	s.until("the whole TTL on all nodes", func() bool { return !slices.ContainsFunc(s.nodes, isShort) })
}

// onBareQuorum has Alice acquire the lock on the first three nodes alone.
func (s *stage) onBareQuorum(ttl time.Duration) {
	s.partition(s.alice, s.need)
	s.take(s.alice, ttl)
}

// refused has Bob try to acquire the lock, and checks that he fails because Alice holds it.
func (s *stage) refused() {
	s.do(func() error {
		err := s.tryLock(s.bob, lockcore.DefaultTTL)
		if held, ok := errors.AsType[*lockcore.NotAcquiredError](err); !ok || held.Owner != "alice" {
			return oneline.Join(errors.New("bob's attempt did not report alice as the holder"), err)
		}
		return nil
	})
}

// bobTakesOver has Bob acquire the lock when Alice's keys have expired on all nodes.
func (s *stage) bobTakesOver() {
	s.read(s.nodes, "-----")
	s.take(s.bob, longLease)
	s.do(func() error {
		if s.alice.lock.Valid() || s.bob.token() <= s.alice.token() {
			return errors.New("alice's lock is still valid, or bob's fencing token is not higher than hers")
		}
		return nil
	})
}

// expire waits until Alice's client reports that her lock has expired.
func (s *stage) expire(note string) {
	s.do(func() error {
		select {
		case <-s.alice.lock.Done():
		case <-s.ctx.Done():
			return s.ctx.Err()
		}
		lost, ok := errors.AsType[*lockcore.LostError](s.alice.lock.Err())
		if !ok || lost.Reason != lockcore.LossExpired {
			return fmt.Errorf("the lock did not expire: %w", s.alice.lock.Err())
		}
		return nil
	})
	s.is("alice", "lost the lock", note)
}

// kill kills two or more nodes, which the seed chooses, and names them.
func (s *stage) kill(count int) string {
	var names []string
	for _, i := range s.rand.Perm(tourNodes)[:count] {
		s.do(s.given[i].Kill)
		names = append(names, s.given[i].Name())
	}
	slices.Sort(names)
	return strings.Join(names[:count-1], ", ") + " and " + names[count-1]
}
