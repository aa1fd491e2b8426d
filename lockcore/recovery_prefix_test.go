package lockcore_test

import (
	"testing"
	"time"

	"dlock/lockcore"
)

// withPrefix starts a process with a prefix of its own, which has granted a long lease before.
func (s *scene) withPrefix(prefix string) *lockcore.Locker {
	c := s.newClient()
	s.is("Close", c.locker.Close(), nil)
	var err error
	c.locker, err = lockcore.New(c.nodes, lockcore.WithPrefix(prefix), tenMinutes, unrenewed, s.plan.mutation)
	s.is("the Locker", err, nil)
	s.is("a long lease", c.locker.Do(background, "warm", noWork), nil)
	time.Sleep(10 * time.Millisecond)
	return c.locker
}

// recoveryTouches has a client of one prefix recover node 0, while that node has the only vote so
// far for one lock of another prefix and lacks the lease of a second one. Both keys begin with
// both prefixes. It reports whether the recovery changed either key.
func (s *scene) recoveryTouches(recovering, other string) bool {
	l, holder := s.withPrefix(recovering), s.withPrefix(other)
	take := func(key string) *lockcore.Lock {
		k, err := holder.Acquire(background, key[len(other):])
		s.is(key, err, nil)
		time.Sleep(10 * time.Millisecond)
		return k
	}
	vote, lease := take("lock:in:vote"), take("lock:in:lease")
	s.is("Close", holder.Close(), nil) // or it would recover the node for its own prefix
	s.nodes[0].redis.Del(lease.Key())
	s.nodes[1].redis.Del(vote.Key())
	s.nodes[2].redis.Del(vote.Key())
	s.nodes[0].restart(nil)
	s.is("another lock", l.Do(background, "other", noWork), nil)
	time.Sleep(14 * time.Second)
	if m, ok := lockcore.ParseMarker(s.stored(0, lockcore.NodeKey(recovering))); !ok || !m.Until.IsZero() {
		s.t.Errorf("the node does not vote for %q", recovering)
	}
	return s.carrying(vote) != 1 || s.carrying(lease) != 2
}

func anyPrefix(s *scene) bool { return s.recoveryTouches("lock:", "lock:in:") }

func TestARecoveryLeavesTheLocksOfAShorterPrefix(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		if s.recoveryTouches("lock:in:", "lock:") {
			t.Error("the recovery changed another prefix's lock")
		}
	})
}

func TestALockWithoutACounterIsCopiedButNotDeleted(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		vote, lease := s.acquire("vote", tenMinutes, unrenewed), s.acquire("lease", tenMinutes, unrenewed)
		for _, n := range s.nodes {
			n.redis.Del("lock:fence:{lock:vote}")
			n.redis.Del("lock:fence:{lock:lease}")
		}
		s.nodes[0].redis.Del(lease.Key())
		s.nodes[1].redis.Del(vote.Key())
		s.nodes[2].redis.Del(vote.Key())
		s.nodes[0].restart(nil)
		s.is("another lock", s.try("other"), nil)
		time.Sleep(14 * time.Second)
		if _, votes := s.nodes[0].marked(); !votes || s.carrying(vote) != 1 || s.carrying(lease) != 3 {
			t.Errorf("the node votes: %v, the vote is on %d nodes and the lease on %d", votes, s.carrying(vote), s.carrying(lease))
		}
	})
}
