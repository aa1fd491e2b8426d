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

func playFailover(ctx context.Context, r *recorder, fixed bool) error {
	if fixed {
		return playNodeLoss(ctx, r)
	}
	p, err := startPair(ctx, r.kind)
	if err != nil {
		return err
	}
	r.cleanup(p.close)
	r.trace.On = fmt.Sprintf("2 %s nodes", r.kind)

	primary, replica := p.both()
	s := openShop(ctx, r, false)
	s.addNodes("primary", primary)
	s.addNodes("replica", replica)
	// Bob connects after the failover, when clients are sent to the replica.
	a := s.addSeller("Alice", []*lab.Node{primary})
	b := s.addSeller("Bob", []*lab.Node{replica})
	s.addStorage()

	s.do(func() error { return p.detach(ctx) })
	s.await("--")
	s.step("", "", "The replication link breaks. The primary keeps accepting writes.")

	s.acquire(a, shopTTL)
	s.await("a-")
	s.step(a.name, "primary", "Alice acquires the lock and reads stock=%d. The replica does not get the key.",
		s.readStock(a))

	s.do(primary.Kill)
	s.await("x-")
	s.set("replica", LaneIdle, "promoted")
	s.step("", "", "The primary fails. The replica is promoted, without Alice's lock.")

	s.twoHolders(a, b, "xb")
	s.step(b.name, "replica", "Bob acquires the same lock and reads stock=%d: two holders.", s.readStock(b))

	s.sellTwice(a, b)
	return s.conclude("A lock can be lost during a failover.")
}

// sellTwice has two clients each write a result based on the same stock.
func (s *shop) sellTwice(first, second *seller) {
	wrote, _ := s.sell(first)
	s.step(first.name, storageLane, "%s sells a phone and writes stock=%d.", first.title, wrote)
	wrote, _ = s.sell(second)
	s.mark(second, LaneHarm, fmt.Sprint("write ", wrote), "based on a stale read")
	s.step(second.name, storageLane, "%s sells a phone and also writes stock=%d, overwriting %s's update.",
		second.title, wrote, first.title)
}

func playNodeLoss(ctx context.Context, r *recorder) error {
	s := openShop(ctx, r, false)
	nodes := s.startNodes(5, r.kind)
	s.addNodes("n1", nodes[0])
	s.addNodes("n2-n5", nodes[1:]...)
	a := s.addSeller("Alice", nodes)
	b := s.addSeller("Bob", nodes)
	s.addStorage()

	s.acquire(a, shopTTL)
	s.await("aa")
	s.step(a.name, "n2-n5", "Alice acquires the lock on all 5 nodes and reads stock=%d.", s.readStock(a))

	s.do(nodes[0].Kill)
	s.await("xa")
	s.step("", "", "n1 fails. There is no failover, and 4 nodes still have Alice's lock.")

	s.do(func() error {
		if err := s.tryLock(b, shopTTL); !errors.Is(err, lockcore.ErrNotAcquired) {
			return oneline.Join(errors.New("bob was not rejected"), err)
		}
		return nil
	})
	s.set(b.name, LaneIdle, "waiting")
	s.step(b.name, "n2-n5", "Bob needs 3 of 5 nodes and gets none, so he waits.")

	wrote, _ := s.sell(a)
	s.step(a.name, storageLane, "Alice sells a phone and writes stock=%d.", wrote)

	s.release(a)
	s.await("x-")
	s.set(a.name, LaneIdle, "released")
	s.acquire(b, shopTTL)
	s.await("xb")
	s.step(b.name, "n2-n5", "Alice releases the lock. Bob acquires it on 4 nodes and reads stock=%d.", s.readStock(b))

	wrote, _ = s.sell(b)
	s.step(b.name, storageLane, "Bob sells a phone and writes stock=%d.", wrote)
	return s.conclude("A majority of independent nodes keeps the lock when one node fails.")
}

// clockJump is how far the clock of one node jumps. Bob has only that long to become a second holder, so it grows with
// the TTL of each attempt on a busy machine.
func clockJump(ttl time.Duration) time.Duration {
	const leastUntilExpiry = 1500 * time.Millisecond // for Alice to acquire the lock
	return ttl - max(leastUntilExpiry, ttl/2)
}

const fencingLesson = "Alice's sale fails: the database rejects any fencing token below the highest it has seen."

func playClock(ctx context.Context, r *recorder, fixed bool) error {
	clockError := clockJump(r.ttl)
	s := openShop(ctx, r, fixed)
	// A redis-server reads the clock of the machine.
	nodes := s.startNodes(5, lab.Embedded)
	s.addNodes("n1, n2", nodes[:2]...)
	s.addNodes("n3", nodes[2])
	s.addNodes("n4, n5", nodes[3:]...)
	a := s.addSeller("Alice", nodes)
	b := s.addSeller("Bob", nodes)
	s.addStorage()
	s.partition(a, 3)

	s.acquire(a, r.ttl)
	s.await("aa-")
	s.step(a.name, "n1, n2", "Alice cannot reach n4, n5. She acquires the lock on n1-n3%s and reads stock=%d.",
		s.withToken(a), s.readStock(a))

	s.do(func() error {
		s.cleanup(func() error { return nodes[2].JumpClock(-clockError) }) // the tour keeps its nodes
		return nodes[2].JumpClock(clockError)
	})
	s.await("aa-")
	s.set("n3", LaneHolds, fmt.Sprintf("+%d ms", clockError.Milliseconds()))
	s.step("", "", "n3's clock jumps %d ms ahead.", clockError.Milliseconds())

	s.await("?--")
	s.set("n3", LaneIdle, "expired")
	s.stillHolds(a)
	s.step("", "", "n3 expires the key early. By Alice's clock, the lock is still valid.")

	s.twoHolders(a, b, "?bb")
	s.step(b.name, "n3", "Bob locks n3-n5%s and reads stock=%d: two holders.", s.withToken(b), s.readStock(b))

	if !fixed {
		s.sellTwice(a, b)
		return s.conclude("Redlock's drift allowance, 1% of the TTL, does not cover a clock jump.")
	}
	wrote, newest := s.sell(a)
	s.step(a.name, storageLane, "Alice writes stock=%d%s. The database has seen token %d, so it rejects the write.",
		wrote, s.withToken(a), newest)
	wrote, _ = s.sell(b)
	s.step(b.name, storageLane, "Bob writes stock=%d%s. The database accepts it.", wrote, s.withToken(b))
	return s.conclude(fencingLesson)
}

func playPausedHolder(ctx context.Context, r *recorder, fixed bool) error {
	const service = "Redis"
	s := openShop(ctx, r, fixed)
	nodes := s.startNodes(5, r.kind)
	s.addNodes(service, nodes...)
	a := s.addSeller("Alice", nodes)
	b := s.addSeller("Bob", nodes)
	s.addStorage()

	ifFixed := func(remark string) string {
		if fixed {
			return remark
		}
		return ""
	}

	s.acquire(a, r.ttl)
	s.await("a")
	s.step(a.name, service, "Alice acquires the lock%s.%s", s.withToken(a), ifFixed(" This is her fencing token."))

	stock := s.readStock(a)
	s.stillHolds(a)
	s.set(a.name, LaneHolds, fmt.Sprint("read ", stock))
	s.step(a.name, storageLane, "Alice reads stock=%d%s.%s",
		stock, s.withToken(a), ifFixed(" The database records the highest token."))

	s.await("-")
	s.set(service, LaneIdle, "expired")
	s.mark(a, LanePaused, "paused", "unaware that the lock expired")
	s.step("", "", "Alice is paused, as in a long GC pause. Her lock expires.")

	s.acquire(b, shopTTL)
	s.await("b")
	s.step(b.name, service, "Bob acquires the lock%s.%s",
		s.withToken(b), ifFixed(" Each new holder gets a higher token."))

	stock = s.readStock(b)
	wrote, _ := s.sell(b)
	s.step(b.name, storageLane, "Bob reads stock=%d, sells a phone and writes stock=%d%s.",
		stock, wrote, s.withToken(b))

	wrote, newest := s.sell(a)
	if fixed {
		s.step(a.name, storageLane,
			"Alice resumes and writes%s. The database has seen token %d, so it rejects the write.",
			s.withToken(a), newest)
		return s.conclude(fencingLesson)
	}
	s.mark(a, LaneHarm, fmt.Sprint("write ", wrote), "without a lock, based on a stale read")
	s.step(a.name, storageLane, "Alice resumes, sells a phone and writes stock=%d, overwriting Bob's update.", wrote)
	return s.conclude("No lock can stop a paused holder's write. Only the database can reject it.")
}

// compareAndDelete is both shown and sent to the server.
const compareAndDelete = `-- ARGV[1] is the unique value that this client SET. The script is atomic.
if redis.call("GET", KEYS[1]) == ARGV[1] then
  return redis.call("DEL", KEYS[1])
end
return 0`

func playPlainDel(ctx context.Context, r *recorder, fixed bool) error {
	const service = "Redis"
	s := openShop(ctx, r, false)
	key := s.key()
	nodes := s.startNodes(1, r.kind)
	s.addNodes(service, nodes...)
	a := s.addSeller("Alice", nodes)
	b := s.addSeller("Bob", nodes)
	c := s.addSeller("Carol", nodes)
	s.addStorage()

	// setNX sends SET NX PX. The pattern of the next await checks its effect.
	setNX := func(k *seller, ttl time.Duration) {
		s.do(func() error {
			granted, err := k.nodes[0].Client().SetNX(ctx, key, k.name, ttl).Result()
			s.set(k.name, LaneIdle, "waiting")
			if granted {
				s.set(k.name, LaneHolds, "acquired")
			}
			return err
		})
	}
	release := func(k *seller) (deleted int64) {
		s.do(func() (err error) {
			if fixed {
				deleted, err = k.nodes[0].Client().Eval(ctx, compareAndDelete, []string{key}, k.name).Int64()
			} else {
				deleted, err = k.nodes[0].Client().Del(ctx, key).Result()
			}
			return err
		})
		return deleted
	}

	setNX(a, r.ttl)
	s.await("a")
	s.step(a.name, service, "Alice acquires the lock with SET NX and a short TTL. The value is her name.")

	s.await("-")
	setNX(b, shopTTL)
	s.await("b")
	s.mark(a, LaneIdle, "expired", "still working")
	s.step(b.name, service, "Alice's lock expires while she works. Bob acquires it and reads stock=%d.", s.readStock(b))

	deleted := release(a)
	if !fixed {
		r.trace.Code = "DEL " + key + "  -- deletes the lock, no matter which client holds it"
		s.await("-")
		s.mark(a, LaneIdle, "DEL", "done")
		s.mark(b, LaneHarm, "no lock", "unaware that the key was deleted")
		s.step(a.name, service, "Alice finishes and sends DEL. The reply is %d: she deleted Bob's lock.", deleted)

		setNX(c, shopTTL)
		s.await("c")
		s.step(c.name, service, "Carol acquires the lock and reads stock=%d while Bob is still working.",
			s.readStock(c))

		s.sellTwice(c, b)
		return s.conclude("A client must compare the value and delete the key atomically.")
	}

	r.trace.Code = compareAndDelete
	s.await("b")
	s.set(a.name, LaneIdle, "script")
	s.step(a.name, service, "Alice runs the Lua script. It finds Bob's value and returns %d. Bob's lock stays.",
		deleted)

	setNX(c, shopTTL)
	s.await("b")
	s.step(c.name, service, "Carol tries SET NX and has to wait.")

	wrote, _ := s.sell(b)
	s.step(b.name, storageLane, "Bob sells a phone and writes stock=%d.", wrote)

	deleted = release(b)
	s.set(b.name, LaneIdle, "released")
	setNX(c, shopTTL)
	s.await("c")
	stock := s.readStock(c)
	wrote, _ = s.sell(c)
	s.step(c.name, storageLane,
		"Bob runs the script, which returns %d: released. Carol acquires the lock, reads stock=%d and writes %d.",
		deleted, stock, wrote)
	return s.conclude("A late release cannot delete another client's lock.")
}
