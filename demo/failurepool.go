package demo

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"dlock/demo/store"
	"dlock/lockcore"
	"dlock/lockcore/oneline"
)

const (
	// poolSize is also the number of buyers, and of phones.
	poolSize = shopStock
	// pageItem is a row that no buyer locks.
	pageItem = "home page"

	holderLane  = "buyer 1"
	waitersLane = "9 buyers"
	poolLane    = "pool"
	pageLane    = "home page"
)

// pooledShop is an application whose buyers and page views share one connection pool.
type pooledShop struct {
	*shop
	inUse func() int
	// locker is nil where buyers wait for the row lock in the database.
	locker *lockcore.Locker
	// queued counts the buyers that wait in Redis.
	queued atomic.Int64
	// pages counts the page views, so that each is a new cell in the timeline.
	pages  int
	buyers sync.WaitGroup
	errs   [poolSize]error
}

func playPool(ctx context.Context, r *recorder, fixed bool) error {
	ctx, cancel := context.WithCancel(ctx)
	s := openPooledShop(ctx, r, fixed)
	defer s.buyers.Wait()
	defer cancel()
	if s.err != nil {
		return s.err
	}
	lock := "BEGIN IMMEDIATE"
	if !strings.HasPrefix(s.store.Name(), "SQLite") {
		lock = "SELECT FOR UPDATE"
	}

	var locked atomic.Bool
	paid := make(chan struct{})
	s.buy(0, func() {
		locked.Store(true)
		select {
		case <-paid:
		case <-ctx.Done():
		}
	})
	s.until("buyer 1 holding the lock", locked.Load)
	s.set(holderLane, LaneHolds, "holding")
	s.showPool()
	if fixed {
		s.step(holderLane, poolLane, "Buyer 1 acquires a Redis lock, then a connection. The payment call is slow.")
	} else {
		s.step(holderLane, poolLane, "Buyer 1 locks the stock with %s. The payment call is slow.", lock)
	}
	s.viewPage()

	for i := 1; i < poolSize; i++ {
		s.buy(i, func() {})
	}
	s.until("nine waiting buyers", func() bool { return s.inUse() == poolSize || s.queued.Load() == poolSize-1 })
	s.set(waitersLane, LaneIdle, "waiting")
	s.showPool()
	if fixed {
		s.step("", "", "Nine more buyers wait for the lock in Redis, without a database connection.")
	} else {
		s.step(waitersLane, poolLane, "Nine more buyers wait for the lock in the database. Each holds a connection.")
	}
	r.trace.Damaged = !s.viewPage()

	close(paid)
	s.do(func() error {
		s.buyers.Wait()
		return oneline.Join(s.errs[:]...)
	})
	s.set(holderLane, LaneIdle, "done")
	s.set(waitersLane, LaneIdle, "done")
	s.showPool()
	s.step("", "", "Buyer 1 commits. The others buy in turn and release their connections.")
	s.viewPage()

	s.do(func() error {
		books, err := s.store.Audit(ctx, 0)
		r.trace.Result = fmt.Sprintf("%d sold, and the home page stayed up. Only the holder needs a connection.",
			books.Entries)
		if r.trace.Damaged {
			r.trace.Result = fmt.Sprintf("%d sold, but the home page was down. "+
				"Every client waiting for a database lock holds a connection.", books.Entries)
		}
		return err
	})
	return s.err
}

func openPooledShop(ctx context.Context, r *recorder, withRedis bool) *pooledShop {
	s := &pooledShop{shop: &shop{recorder: r, ctx: ctx}}
	if withRedis {
		s.locker = s.newSeller("buyer", s.startNodes(1, r.kind)).locker
	}
	s.lanes(holderLane, waitersLane, poolLane, pageLane)
	s.do(func() error {
		db, err := store.Open(ctx, r.storeURL)
		if err != nil {
			return err
		}
		r.cleanup(db.Close)
		r.trace.On, _, _ = strings.Cut(db.Name(), " ")
		if withRedis {
			r.trace.On += " and Redis"
		}
		if s.store, s.inUse, err = db.Pooled(poolSize); err != nil {
			return err
		}
		r.cleanup(s.store.Close)
		return oneline.Join(db.Add(ctx, 0, shopItem, shopStock), db.Add(ctx, 0, pageItem, 1))
	})
	return s
}

// buy starts a buyer, which calls pay while it holds the lock.
func (s *pooledShop) buy(i int, pay func()) {
	s.buyers.Go(func() {
		if s.locker != nil {
			queued := sync.OnceFunc(func() { s.queued.Add(1) })
			lock, err := s.locker.Acquire(s.ctx, shopItem,
				lockcore.WithTTL(shopTTL), lockcore.WithWait(shopTTL), lockcore.WithNodeTimeout(s.ttl),
				lockcore.WithObserver(lockcore.Observer{Refused: func(string, error) { queued() }}))
			s.errs[i] = err
			if err != nil {
				return
			}
			defer func() { _ = lock.Release(s.ctx) }() // the node is removed after the run
		}

		s.errs[i] = s.store.Exclusive(s.ctx, 0, shopItem, func(row store.Access) error {
			read, err := row.Read(s.ctx)
			if err != nil {
				return err
			}
			pay()
			return row.Write(s.ctx, read, store.Entry{Worker: fmt.Sprint("buyer ", i+1), Amount: -1})
		})
	})
}

func (s *pooledShop) showPool() {
	n := s.inUse()
	state := LaneIdle
	if n == poolSize {
		state = LaneHarm
	}
	s.set(poolLane, state, fmt.Sprintf("%d of %d", n, poolSize))
}

// viewPage reads a row that is not locked, and reports whether it got a connection in time.
func (s *pooledShop) viewPage() (served bool) {
	s.do(func() error {
		timeout := s.ttl / 4
		ctx, cancel := context.WithTimeout(s.ctx, timeout)
		defer cancel()
		_, err := s.store.Plain(0, pageItem).Read(ctx)
		served = err == nil
		switch {
		case served:
			s.pages++
			s.set(pageLane, LaneIdle, fmt.Sprint("served #", s.pages))
			s.step(pageLane, poolLane, "A request for the home page, which needs no lock, gets a connection.")
		case !errors.Is(ctx.Err(), context.DeadlineExceeded):
			return err
		case s.inUse() < poolSize:
			return errTooSlow
		default:
			s.set(pageLane, LaneHarm, "TIMEOUT")
			s.step(pageLane, poolLane, "The pool is exhausted: the home page gets no connection within %v.", timeout)
		}
		return nil
	})
	return served
}
