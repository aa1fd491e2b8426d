package lockcore_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

// releasedLeaseSnapshots is a plan in which snapshots have long leases that were released since.
func releasedLeaseSnapshots(p *plan) {
	longLeaseSnapshots(p)
	p.reattaching, p.brief, p.clients, p.rounds, p.longTTL = true, p.ttl, 2, 2, 16*p.ttl
}

// reattachRound releases a long lease early, and offers its token again before that lease
// would have expired. Meanwhile no node that votes may have the entry.
func (c *client) reattachRound() {
	p := c.w.plan
	called := time.Now()
	k, err := c.locker.Acquire(background, c.resource(0), lockcore.WithTTL(p.longTTL), lockcore.WithWait(5*p.ttl))
	if err != nil {
		c.expect(err)
		return
	}
	h := c.w.book.granted(c, called, k)
	time.Sleep(3 * p.ttl)
	h.releasing()
	if k.Release(background) != nil {
		return
	}
	for time.Since(called) < p.longTTL*3/4 {
		// Only requests get restarted nodes admitted.
		_ = c.locker.Do(background, "other", noWork, lockcore.WithWait(0))
		time.Sleep(p.ttl)
		for i, n := range c.nodes {
			stored, err := n.Client().MGet(background, lockcore.NodeKey(lockcore.DefaultPrefix), k.Key()).Result()
			if err == nil && stored[1] == k.Token().String() && strings.HasPrefix(fmt.Sprint(stored[0]), "0 ") {
				c.w.book.wrong("node %d votes with the released entry of fence %d", i, k.Fence())
			}
		}
	}
	if again, err := c.locker.Attach(background, k.Resource(), k.Token(), k.Fence()); err == nil {
		c.w.book.wrong("%s: the token of fence %d holds the lock again after its release", c.name, k.Fence())
		_ = again.Release(background)
	}
}

// releasedInSnapshots returns a lock that was released after snapshots of all nodes.
func (s *scene) releasedInSnapshots(ttl time.Duration) (*lockcore.Lock, []snapshot) {
	k := s.acquire("job", lockcore.WithTTL(ttl), unrenewed)
	old := s.saveAll()
	s.is("the release", k.Release(background), nil)
	time.Sleep(10 * time.Millisecond)
	return k, old
}

func (s *scene) attach(k *lockcore.Lock) error {
	_, err := s.process().Attach(background, k.Resource(), k.Token(), k.Fence(), lockcore.WithTTL(time.Hour), unrenewed)
	return err
}

func TestASnapshotDoesNotBringAReleasedLeaseBack(t *testing.T) {
	t.Parallel()
	for name, next := range map[string][]lockcore.Option{
		"a longer lease":  {lockcore.WithTTL(10 * time.Minute), unrenewed},
		"a shorter lease": {lockcore.WithTTL(100 * time.Second), unrenewed},
		"a brief lease":   {},
		"no lease":        nil,
	} {
		for _, nodes := range labtest.Size([]int{3}, []int{3, 5}) {
			t.Run(fmt.Sprint(name, " follows on ", nodes), func(t *testing.T) {
				t.Parallel()
				playRestarts(t, nodes, nil, func(s *scene) {
					released, old := s.releasedInSnapshots(2 * time.Minute)
					var holder *lockcore.Lock
					if next != nil {
						holder = s.acquire("job", next...)
					}
					for i := range lockcore.Quorum(nodes) {
						s.nodes[i].restart(old[i])
						if next == nil || len(next) > 0 { // a holder that renews is the only client
							s.granted("other", time.Second)
						}
						if i == lockcore.Quorum(nodes)-1 {
							s.is("the released token", s.attach(released), lockcore.ErrLost)
						}
						time.Sleep(14 * time.Second)
						if got := s.carrying(released); got != 0 {
							t.Errorf("after the restart of node %d the released lease is on %d nodes", i, got)
						}
						if holder != nil && (s.carrying(holder) != nodes || holder.Err() != nil) {
							t.Errorf("after the restart of node %d the next lease is on %d nodes: %v", i, s.carrying(holder), holder.Err())
						}
					}
					if got := s.granted("job", time.Second); got != (holder == nil) {
						t.Errorf("granted to another client: %v", got)
					}
				})
			})
		}
	}
}

// The release has missed one node, so with one snapshot the entry is on a quorum.
func TestANodeInQuarantineConfirmsNoToken(t *testing.T) {
	t.Parallel()
	for confirms, mutation := range lockcore.Outcomes(t, "quarantine confirms", false, true) {
		playRestarts(t, 3, mutation, func(s *scene) {
			released, old := s.releasedInSnapshots(time.Minute)
			c := s.nodes[2].admin()
			s.is("the leftover", old[2].load(c), nil)
			_ = c.Close()
			s.acquire("job", lockcore.WithTTL(10*time.Minute), unrenewed)
			s.nodes[0].restart(old[0])
			err := s.attach(released)
			if confirms {
				s.is("the released token, with the mutation", err, nil)
				return
			}
			if !errors.Is(err, lockcore.ErrNoQuorum) {
				t.Errorf("the released token got %v", err)
			}
			if left := s.nodes[0].redis.TTL(released.Key()); left > time.Minute {
				t.Errorf("the snapshot's entry was renewed to %v", left)
			}
			time.Sleep(2 * time.Minute)
			if s.granted("job", 15*time.Second) {
				t.Error("a second client was granted the lock")
			}
		})
	}
}

// The holder's entry on the last node is all that keeps the snapshots' lease from being restored.
func TestANodeInQuarantineDeniesNoToken(t *testing.T) {
	t.Parallel()
	for denies, mutation := range lockcore.Outcomes(t, "quarantine confirms", false, true) {
		playRestarts(t, 3, mutation, func(s *scene) {
			released, old := s.releasedInSnapshots(time.Minute)
			holder := s.acquire("job", lockcore.WithTTL(10*time.Minute), unrenewed)
			s.nodes[0].restart(old[0])
			s.nodes[1].restart(old[1])
			if denies {
				s.is("the holder, with the mutation", s.attach(holder), lockcore.ErrLost)
				return
			}
			s.is("the holder", s.attach(holder), lockcore.ErrNoQuorum)
			if !s.granted("other", 15*time.Second) {
				t.Error("doubt about one lock stops the others")
			}
			s.is("the released token", s.attach(released), lockcore.ErrNoQuorum)
			if got := s.carrying(holder); got != 1 {
				t.Errorf("the holder's entry is on %d nodes, want 1", got)
			}
			time.Sleep(time.Minute)
			s.is("the released token, once it has expired", s.attach(released), lockcore.ErrNoQuorum)
			s.is("another client", s.try("job"), lockcore.ErrNotAcquired)
			s.is("the running holder", renewAfterRestart(holder), nil)
			s.is("the released token, after that renewal", s.attach(released), lockcore.ErrLost)
			s.is("the holder, after that renewal", s.attach(holder), nil)
		})
	}
}

// A client of another kind may delete its value at any time, so that value cannot stand in for a lease.
func TestARecoveryDoesNotRenewAForeignValue(t *testing.T) {
	labtest.NotQuick(t)
	playRestarts(t, 3, nil, func(s *scene) {
		old := s.nodes[0].save()
		k := s.acquire("job", lockcore.WithTTL(10*time.Minute), unrenewed)
		s.nodes[0].restart(append(old, []any{"SET", k.Key(), strange, "EX", 20}))
		for range 2 {
			s.granted("other", time.Second)
			time.Sleep(21 * time.Second)
		}
		if got := s.carrying(k); got != 3 {
			t.Errorf("the lease is on %d nodes", got)
		}
	})
}
