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
	// B connects after the failover, when clients are sent to the replica.
	a, b := s.addSeller("A", []*lab.Node{primary}), s.addSeller("B", []*lab.Node{replica})
	s.addStorage()

	s.do(func() error { return p.detach(ctx) })
	s.await("--")
	s.step("", "", "The replication link breaks. The primary keeps accepting writes.")

	s.acquire(a, shopTTL)
	s.await("A-")
	s.step(a.lane, "primary", "A acquires the lock and reads stock=%d. The replica does not get the key.", s.readStock(a))

	s.do(primary.Kill)
	s.await("x-")
	s.set("replica", LaneIdle, "promoted")
	s.step("", "", "The primary fails. The replica is promoted, without A's lock.")

	s.acquire(b, shopTTL)
	s.await("xB")
	s.validity(a)
	s.set(b.lane, LaneHarm, "2 holders")
	s.step(b.lane, "replica", "B acquires the same lock and reads stock=%d: two holders.", s.readStock(b))

	s.sellTwice(a, b)
	return s.conclude("A lock can be lost during a failover.")
}

// sellTwice has two clients write what they made of the same stock.
func (s *shop) sellTwice(first, second *seller) {
	wrote, _ := s.sell(first)
	s.step(first.lane, storageLane, "%s sells a phone and writes stock=%d.", first.name, wrote)
	wrote, _ = s.sell(second)
	s.set(second.lane, LaneHarm, fmt.Sprint("write ", wrote))
	s.step(second.lane, storageLane, "%s sells a phone and also writes stock=%d, overwriting %s's update.", second.name, wrote, first.name)
}

func playNodeLoss(ctx context.Context, r *recorder) error {
	s := openShop(ctx, r, false)
	nodes := s.startNodes(5, r.kind)
	s.addNodes("n1", nodes[0])
	s.addNodes("n2-n5", nodes[1:]...)
	a, b := s.addSeller("A", nodes), s.addSeller("B", nodes)
	s.addStorage()

	s.acquire(a, shopTTL)
	s.await("AA")
	s.step(a.lane, "n2-n5", "A acquires the lock on all 5 nodes and reads stock=%d.", s.readStock(a))

	s.do(nodes[0].Kill)
	s.await("xA")
	s.step("", "", "n1 fails. There is no failover, and 4 nodes still have A's lock.")

	s.do(func() error {
		if err := s.tryLock(b, shopTTL); !errors.Is(err, lockcore.ErrNotAcquired) {
			return oneline.Join(errors.New("client B was not rejected"), err)
		}
		return nil
	})
	s.set(b.lane, LaneIdle, "waiting")
	s.step(b.lane, "n2-n5", "B needs 3 of 5 nodes and gets none, so it waits.")

	wrote, _ := s.sell(a)
	s.step(a.lane, storageLane, "A sells a phone and writes stock=%d.", wrote)

	s.do(func() error { return a.lock.Release(ctx) })
	s.await("x-")
	s.set(a.lane, LaneIdle, "released")
	s.acquire(b, shopTTL)
	s.await("xB")
	s.step(b.lane, "n2-n5", "A releases the lock. B acquires it on 4 nodes and reads stock=%d.", s.readStock(b))

	wrote, _ = s.sell(b)
	s.step(b.lane, storageLane, "B sells a phone and writes stock=%d.", wrote)
	return s.conclude("A majority of independent nodes keeps the lock when one node fails.")
}

// clockError is how far the clock of one node jumps.
const clockError = 500 * time.Millisecond

const fencingLesson = "A's sale fails and no update is lost: the database rejects any fencing token below the highest it has seen."

func playClock(ctx context.Context, r *recorder, fixed bool) error {
	s := openShop(ctx, r, fixed)
	// A redis-server reads the clock of the machine.
	nodes := s.startNodes(5, lab.Embedded)
	s.addNodes("n1, n2", nodes[:2]...)
	s.addNodes("n3", nodes[2])
	s.addNodes("n4, n5", nodes[3:]...)
	a, b := s.addSeller("A", nodes, nodes[3:]...), s.addSeller("B", nodes)
	s.addStorage()

	s.acquire(a, r.ttl)
	s.await("AA-")
	s.step(a.lane, "n1, n2", "A cannot reach n4, n5. It acquires the lock on n1-n3 (TTL %v)%s and reads stock=%d.", r.ttl, s.withToken(a), s.readStock(a))

	s.do(func() error { return nodes[2].JumpClock(clockError) })
	s.await("AA-")
	s.set("n3", LaneHolds, fmt.Sprintf("+%d ms", clockError.Milliseconds()))
	s.step("", "", "n3's clock jumps %d ms ahead.", clockError.Milliseconds())

	s.await("?--")
	s.set("n3", LaneIdle, "expired")
	s.step("", "", "n3 expires the key early. By A's clock, the lock still has %d ms left.", s.validity(a))

	s.acquire(b, shopTTL)
	s.await("?BB")
	s.set(b.lane, LaneHarm, "2 holders")
	stock := s.readStock(b)
	s.step(b.lane, "n3", "B locks n3-n5%s and reads stock=%d: two holders for %d ms.", s.withToken(b), stock, s.validity(a))

	if !fixed {
		s.sellTwice(a, b)
		return s.conclude("Redlock's drift allowance, 1% of the TTL, does not cover a clock jump.")
	}
	wrote, newest := s.sell(a)
	s.step(a.lane, storageLane, "A writes stock=%d%s. The database has seen token %d, so it rejects the write.", wrote, s.withToken(a), newest)
	wrote, _ = s.sell(b)
	s.step(b.lane, storageLane, "B writes stock=%d%s. The database accepts it.", wrote, s.withToken(b))
	return s.conclude(fencingLesson)
}

func playPausedHolder(ctx context.Context, r *recorder, fixed bool) error {
	const service = "Redis"
	s := openShop(ctx, r, fixed)
	nodes := s.startNodes(5, r.kind)
	s.addNodes(service, nodes...)
	a, b := s.addSeller("A", nodes), s.addSeller("B", nodes)
	s.addStorage()

	ifFixed := func(remark string) string {
		if fixed {
			return remark
		}
		return ""
	}

	s.acquire(a, r.ttl)
	s.await("A")
	s.step(a.lane, service, "A acquires the lock for %v%s.%s", r.ttl, s.withToken(a), ifFixed(" This is its fencing token."))

	stock := s.readStock(a)
	s.validity(a)
	s.set(a.lane, LaneHolds, fmt.Sprint("read ", stock))
	s.step(a.lane, storageLane, "A reads stock=%d%s.%s", stock, s.withToken(a), ifFixed(" The database records the highest token."))

	s.await("-")
	s.set(service, LaneIdle, "expired")
	s.set(a.lane, LanePaused, "paused")
	s.step("", "", "A is paused, as in a long GC pause. Its lock expires.")

	s.acquire(b, shopTTL)
	s.await("B")
	s.step(b.lane, service, "B acquires the lock%s.%s", s.withToken(b), ifFixed(" Each new holder gets a higher token."))

	stock = s.readStock(b)
	wrote, _ := s.sell(b)
	s.step(b.lane, storageLane, "B reads stock=%d, sells a phone and writes stock=%d%s.", stock, wrote, s.withToken(b))

	wrote, newest := s.sell(a)
	if fixed {
		s.step(a.lane, storageLane, "A resumes and writes%s. The database has seen token %d, so it rejects the write.", s.withToken(a), newest)
		return s.conclude(fencingLesson)
	}
	s.set(a.lane, LaneHarm, fmt.Sprint("write ", wrote))
	s.step(a.lane, storageLane, "A resumes, sells a phone and writes stock=%d, overwriting B's update.", wrote)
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
	key := lockcore.Key(lockcore.DefaultPrefix, shopItem)
	s := openShop(ctx, r, false)
	nodes := s.startNodes(1, r.kind)
	s.addNodes(service, nodes...)
	a, b, c := s.addSeller("A", nodes), s.addSeller("B", nodes), s.addSeller("C", nodes)
	s.addStorage()

	// setNX sends SET NX PX. The pattern of the next await checks its effect.
	setNX := func(k *seller, ttl time.Duration) {
		s.do(func() error {
			granted, err := k.nodes[0].Client().SetNX(ctx, key, k.name, ttl).Result()
			if s.set(k.lane, LaneIdle, "waiting"); granted {
				s.set(k.lane, LaneHolds, "acquired")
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
	s.await("A")
	s.step(a.lane, service, "A acquires the lock for %v with SET NX. It stores its own value, A.", r.ttl)

	s.await("-")
	setNX(b, shopTTL)
	s.await("B")
	s.set(a.lane, LaneIdle, "expired")
	s.step(b.lane, service, "A's lock expires while A is working. B acquires it and reads stock=%d.", s.readStock(b))

	deleted := release(a)
	if !fixed {
		r.trace.Code = "DEL " + key + "  -- deletes the lock, no matter which client holds it"
		s.await("-")
		s.set(a.lane, LaneHarm, "DEL")
		s.set(b.lane, LaneHarm, "no lock")
		s.step(a.lane, service, "A finishes and sends DEL. The reply is %d: it deleted B's lock.", deleted)

		setNX(c, shopTTL)
		s.await("C")
		s.set(a.lane, LaneIdle, "")
		s.step(c.lane, service, "C acquires the lock and reads stock=%d while B is still working.", s.readStock(c))

		s.sellTwice(c, b)
		return s.conclude("A client must compare the value and delete the key atomically.")
	}
	r.trace.Code = compareAndDelete
	s.await("B")
	s.set(a.lane, LaneIdle, "script")
	s.step(a.lane, service, "A runs the Lua script. It finds B's value and returns %d. B's lock stays.", deleted)

	setNX(c, shopTTL)
	s.await("B")
	s.step(c.lane, service, "C tries SET NX and has to wait.")

	wrote, _ := s.sell(b)
	s.step(b.lane, storageLane, "B writes stock=%d and runs the script, which returns %d: released.", wrote, release(b))

	s.set(b.lane, LaneIdle, "released")
	setNX(c, shopTTL)
	s.await("C")
	stock := s.readStock(c)
	wrote, _ = s.sell(c)
	s.step(c.lane, storageLane, "C acquires the lock, reads stock=%d and writes %d.", stock, wrote)
	return s.conclude("A late release cannot delete another client's lock.")
}
