package demo

import (
	"context"
	"errors"
	"fmt"

	"github.com/redis/go-redis/v9"

	"dlock/demo/store"
	"dlock/lockcore"
	"dlock/lockcore/fence"
	"dlock/lockcore/oneline"
)

// The steps in which the nodes are well and a holder does the harm.

// homeMade leaves one node in the picture, with Mallory in Alice's place.
func (s *stage) homeMade() redis.UniversalClient {
	s.nodes, s.need, s.resource, s.roles[0].Name = s.nodes[:1], 1, "tour:report", "carol"
	return s.nodes[0].client
}

func showTwoSteps(ctx context.Context, s *stage) error {
	server := s.homeMade()
	if err := server.SetNX(ctx, s.key(), "carol", 0).Err(); err != nil {
		return err
	}
	if got, err := server.SetNX(ctx, s.key(), "bob", longLease).Result(); err != nil || got {
		return oneline.Join(errors.New("bob was not rejected"), err)
	}
	s.is("carol", "CRASHED", "EXPIRE was never sent")
	s.plays(Role{Name: "bob", Does: "REJECTED", Note: "until the key is deleted manually", Harm: true})
	if err := s.say(ctx, "c", "The lock has no TTL. It never expires, and Bob is blocked forever."); err != nil {
		return err
	}
	s.resource = "tour:invoice"
	if err := server.Do(ctx, "SET", s.key(), "carol", "NX", "PX", s.lease.Milliseconds()).Err(); err != nil {
		return err
	}
	s.is("carol", "CRASHED", "lock held until its TTL expires")
	s.is("bob", "idle", "")
	if err := s.say(ctx, "c", "Carol retries with one atomic command: SET key value NX PX ttl."); err != nil {
		return err
	}
	return s.say(ctx, "-", "This lock expires even if Carol crashes.")
}

func showBareDel(ctx context.Context, s *stage) error {
	server := s.homeMade()
	if err := server.SetNX(ctx, s.key(), "carol", s.lease/10).Err(); err != nil {
		return err
	}
	if err := s.until(ctx, "bob acquires the lock", func() bool { return server.SetNX(ctx, s.key(), "bob", longLease).Val() }); err != nil {
		return err
	}
	s.is("carol", "WORKING", "lock expired")
	s.holds("bob", "")
	if err := s.say(ctx, "b", "Carol's lock has expired, and Bob has acquired it."); err != nil {
		return err
	}
	if err := server.Del(ctx, s.key()).Err(); err != nil {
		return err
	}
	s.is("carol", "DONE", "DEL sent")
	s.plays(Role{Name: "bob", Does: "WORKING WITHOUT A LOCK", Note: "unaware that the key was deleted", Harm: true})
	if err := s.say(ctx, "-", "Her DEL deletes Bob's lock. Any client can acquire it while he is working."); err != nil {
		return err
	}
	s.roles[0].Name = "alice"
	if err := s.cast(s.nodes, s.nodes, lockcore.WithDurable()); err != nil {
		return err
	}
	lock, err := s.take(ctx, s.alice, s.lease)
	if err != nil {
		return err
	}
	if _, err := s.succeed(ctx, lock); err != nil {
		return err
	}
	if err := lock.Release(ctx); !errors.Is(err, lockcore.ErrLost) {
		return oneline.Join(errors.New("alice's late release did not report the lock as lost"), err)
	}
	s.is("alice", "DONE", "release failed: lock already lost")
	return s.say(ctx, "b", "Alice's late release deletes only her own token. Bob's lock stays.")
}

func showPausedHolder(ctx context.Context, s *stage) error { return s.pausedHolder(ctx, false) }

func showFence(ctx context.Context, s *stage) error { return s.pausedHolder(ctx, true) }

// pausedHolder has Alice write after her lease, to a store that checks fencing
// tokens or does not.
func (s *stage) pausedHolder(ctx context.Context, fenced bool) error {
	const item = "phone"
	s.resource = "tour:phone"
	st, run := s.tour.store, s.tour.runs
	if err := st.Add(ctx, run, item, 10); err != nil {
		return err
	}
	rows := func(lock *lockcore.Lock) store.Access {
		if fenced {
			return st.Fenced(run, item, lock.Fence())
		}
		return st.Plain(run, item)
	}
	// Tokens are spoken of only where the store looks at them.
	token := func(format string, lock *lockcore.Lock) string {
		if !fenced {
			return ""
		}
		return fmt.Sprintf(format, lock.Fence())
	}
	// A paused program renews nothing.
	lock, err := s.take(ctx, s.alice, s.lease)
	if err != nil {
		return err
	}
	hers := rows(lock)
	stock, err := hers.Read(ctx)
	if err != nil {
		return err
	}
	s.is("alice", "PAUSED", token("fencing token %d; ", lock)+"lock held")
	s.is("database", fmt.Sprintf("stock %d", stock.Amount), token("highest token seen: %d", lock))
	if err := s.say(ctx, "aaaaa", "Alice%s reads a stock of %d and is paused.", token(", with token %d,", lock), stock.Amount); err != nil {
		return err
	}
	theirs, err := s.succeed(ctx, lock)
	if err != nil {
		return err
	}
	his := rows(theirs)
	read, err := his.Read(ctx)
	if err != nil {
		return err
	}
	if err := his.Write(ctx, read, store.Entry{Worker: "bob", Amount: -1}); err != nil {
		return err
	}
	s.is("alice", "PAUSED", token("fencing token %d; ", lock)+"lock expired")
	s.holds("bob", token("fencing token %d", theirs))
	s.is("database", fmt.Sprintf("stock %d", read.Amount-1), token("highest token seen: %d", theirs))
	if err := s.say(ctx, "bbbbb", "Her lock expires. Bob acquires it%s and sells a phone: the stock is %d.", token(", with token %d,", theirs), read.Amount-1); err != nil {
		return err
	}

	wrote := hers.Write(ctx, stock, store.Entry{Worker: "alice", Amount: -1})
	audit, err := st.Audit(ctx, run)
	if err != nil {
		return err
	}
	if !fenced {
		if wrote != nil || audit.Lost != 1 {
			return fmt.Errorf("her write did not cause the expected lost update: %v, %+v", wrote, audit)
		}
		s.plays(Role{Name: "alice", Does: "WRITING WITHOUT A LOCK", Note: "unaware that the lock expired", Harm: true})
		s.plays(Role{Name: "database", Does: fmt.Sprintf("stock %d, WRONG", stock.Amount-1), Note: fmt.Sprintf("expected %d", stock.Amount-2), Harm: true})
		return s.say(ctx, "bbbbb", "Alice resumes, sells a phone and writes %d, based on her stale read. Two are sold but only one is counted: a lost update.", stock.Amount-1)
	}
	var stale *fence.StaleError
	if !errors.As(wrote, &stale) || audit.Damaged() || audit.Entries != 1 {
		return fmt.Errorf("her write was not rejected: %v, %+v", wrote, audit)
	}
	s.is("alice", "REJECTED by the database", token("fencing token %d is too low", lock))
	return s.say(ctx, "bbbbb", "Alice resumes and writes with token %d. The database has seen token %d, so it rejects the write: her sale fails, and the stock is correct.", stale.Token, theirs.Fence())
}
