package demo

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dlock/demo/lab"
	"dlock/lockcore"
	"dlock/lockcore/oneline"
)

// The steps in which a node forgets its vote.

// onBareQuorum has Alice take the lock on the first three nodes alone.
func (s *stage) onBareQuorum(ctx context.Context, lease time.Duration) (*lockcore.Lock, error) {
	s.alice.cutFrom(s.need)
	s.holds("alice", "")
	return s.take(ctx, s.alice, lease)
}

const bareQuorumLine = "Alice cannot reach n4 and n5. She holds the lock with three votes."

// secondHolder has Bob take the lock while Alice's lease runs.
func (s *stage) secondHolder(ctx context.Context, hers *lockcore.Lock) error {
	if _, err := s.take(ctx, s.bob, longLease); err != nil {
		return err
	}
	if !hers.Valid() {
		return fmt.Errorf("%w: two holders at once", errMissed)
	}
	s.plays(Role{Name: "alice", Does: "HOLDS " + s.resource, Note: "unaware that the lock is lost", Harm: true})
	s.plays(Role{Name: "bob", Does: "HOLDS " + s.resource, Note: "two clients in the critical section", Harm: true})
	return nil
}

func showFailover(ctx context.Context, s *stage) (err error) {
	p, err := startPair(ctx, s.tour.lab.Kind())
	if err != nil {
		return err
	}
	defer func() { err = oneline.Join(err, p.close()) }()
	primary, replica := p.both()
	s.nodes = []stageNode{{primary, "primary", p.clients[primary].Client()}, {replica, "replica", p.clients[replica].Client()}}
	// Bob comes after the fail-over, when clients are sent to the replica.
	if err := s.cast(s.nodes[:1], s.nodes[1:], lockcore.WithDurable()); err != nil {
		return err
	}
	first, err := s.settled(ctx, longLease)
	if err != nil {
		return err
	}
	if err := s.say(ctx, "aa", "Normally, Alice's lock reaches the replica almost at once."); err != nil {
		return err
	}
	if err := s.giveUp(ctx, first); err != nil {
		return err
	}
	p.unfollow()
	if p.lab.Kind() == lab.Process {
		if err := s.nodes[1].client.Do(ctx, "REPLICAOF", "NO", "ONE").Err(); err != nil {
			return err
		}
	}
	lock, err := s.take(ctx, s.alice, longLease)
	if err != nil {
		return err
	}
	if err := s.say(ctx, "a-", "The next time she acquires it, replication is lagging."); err != nil {
		return err
	}
	if err := primary.Kill(); err != nil {
		return err
	}
	if err := s.say(ctx, "--", "The primary fails. The replica is promoted without her lock."); err != nil {
		return err
	}
	if err := s.secondHolder(ctx, lock); err != nil {
		return err
	}
	return s.say(ctx, "-b", "Bob acquires the lock on the new primary. There are now two holders.")
}

// emptied has Alice hold the lock with three votes, of which n3 then loses one.
func (s *stage) emptied(ctx context.Context, lease time.Duration) (*lockcore.Lock, error) {
	lock, err := s.onBareQuorum(ctx, lease)
	if err != nil {
		return nil, err
	}
	if err := s.say(ctx, "aaa--", bareQuorumLine); err != nil {
		return nil, err
	}
	if err := s.nodes[2].Restart(ctx, true); err != nil {
		return nil, err
	}
	s.holds("alice", "unaware that n3 lost the key")
	return lock, s.say(ctx, "aa---", "n3 crashes and restarts empty. It has lost her key.")
}

func showEmptyNode(ctx context.Context, s *stage) error {
	lock, err := s.emptied(ctx, longLease)
	if err != nil {
		return err
	}
	if err := s.secondHolder(ctx, lock); err != nil {
		return err
	}
	return s.say(ctx, "aabbb", "Bob locks n3, n4 and n5, also a quorum. The lock has two holders.")
}

func showQuarantine(ctx context.Context, s *stage) error {
	// Two moments must fit into the usual lease: a longer lock would be copied back to n3.
	s.pace = min(s.pace, lockcore.DefaultTTL/4)
	if err := s.cast(s.nodes, s.nodes); err != nil {
		return err
	}
	// A first lock marks the nodes as in use. A node without that mark has lost
	// its data.
	first, err := s.settled(ctx, lockcore.DefaultTTL, lockcore.WithWait(lockcore.DefaultWait))
	if err != nil {
		return err
	}
	if err := s.giveUp(ctx, first); err != nil {
		return err
	}
	lock, err := s.emptied(ctx, lockcore.DefaultTTL)
	if err != nil {
		return err
	}
	// Once Alice's lease is over, Bob's answer proves nothing.
	if err := oneline.Join(s.refused(ctx), lock.Err()); err != nil {
		return err
	}
	s.holds("alice", "lock still valid")
	s.is("bob", "REJECTED", "quorum not reached")
	return s.say(ctx, "aaq--", "Bob tries to acquire the lock. n3 is empty, so it is quarantined. Two votes are not a quorum, so he deletes his keys.")
}

func showClockJump(ctx context.Context, s *stage) error {
	lock, err := s.onBareQuorum(ctx, longLease)
	if err != nil {
		return err
	}
	if err := s.say(ctx, "aaa--", bareQuorumLine); err != nil {
		return err
	}
	n3, how := s.nodes[2], "n3's clock jumps a minute ahead"
	switch err = n3.JumpClock(time.Minute); {
	case err == nil:
		s.undo = append(s.undo, func() { _ = n3.JumpClock(-time.Minute) }) // nothing kills n3 in this step
	case errors.Is(err, lab.ErrNoClock):
		how = "n3 uses the system clock, so the tour simulates a jump by cutting its TTL by a minute"
		err = n3.client.PExpire(ctx, s.key(), longLease-time.Minute).Err()
	}
	if err != nil {
		return err
	}
	s.holds("alice", "unaware that n3 lost the key")
	if err := s.say(ctx, "aa---", "%s. Her key on n3 expires.", how); err != nil {
		return err
	}
	if err := s.secondHolder(ctx, lock); err != nil {
		return err
	}
	return s.say(ctx, "aabbb", "Bob locks n3, n4 and n5: two holders. Fencing tokens, shown at the end of the tour, protect the data in this case.")
}
