package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dlock/demo/lab"
	"dlock/demo/store"
	"dlock/lockcore"
	"dlock/lockcore/fence"
	"dlock/lockcore/node"
)

const (
	// shopItem names both the row and the lock on it.
	shopItem  = "stock"
	shopStock = 10
	// shopTTL outlasts a run.
	shopTTL = 2 * reproduceLimit

	storageLane = "database"
	tokenLane   = "max token"
)

// shop is the setting of the lock failures: Redis nodes, clients, and a stock of phones in a
// database. Its first error sticks and turns the later calls into no-ops, so that a failure
// reads as its list of steps.
type shop struct {
	*recorder
	ctx    context.Context
	err    error
	fenced bool
	store  *store.Store
	groups []nodeGroup
}

// nodeGroup is a lane of nodes that store the same.
type nodeGroup struct {
	lane    string
	nodes   []*lab.Node
	readers []*node.Node
}

// seller is a client of the shop.
type seller struct {
	name, lane string
	nodes      []*node.Node
	lock       *lockcore.Lock
	read       store.Item
}

func openShop(ctx context.Context, r *recorder, fenced bool) *shop {
	s := &shop{recorder: r, ctx: ctx, fenced: fenced}
	if s.store, s.err = store.Open(ctx, ""); s.err == nil {
		r.cleanup(s.store.Close)
		s.err = s.store.Add(ctx, 0, shopItem, shopStock)
	}
	return s
}

// do runs f unless an earlier call has failed.
func (s *shop) do(f func() error) {
	if s.err == nil {
		s.err = f()
	}
}

// startNodes returns count nodes, which are nil after an error.
func (s *shop) startNodes(count int, kind lab.Kind) []*lab.Node {
	nodes := make([]*lab.Node, count)
	s.do(func() error {
		l, err := lab.Start(s.ctx, lab.Config{Nodes: count, Kind: kind})
		if err == nil {
			s.cleanup(l.Close)
			nodes = l.Nodes()
		}
		return err
	})
	s.trace.On = fmt.Sprintf("%d %s nodes", count, kind)
	if count == 1 {
		s.trace.On = fmt.Sprintf("1 %s node", kind)
	}
	return nodes
}

// connect opens a connection to each node. Those in unreachable are behind a link that is cut.
func (s *shop) connect(nodes []*lab.Node, unreachable ...*lab.Node) (opened []*node.Node) {
	for _, n := range nodes {
		s.do(func() error {
			link := new(lab.Link)
			c, err := node.Open(n.URL(), linked(n.Name(), link.Dial))
			if err != nil {
				return err
			}
			s.cleanup(func() error { _ = c.Close(); return nil })
			opened = append(opened, c)
			if slices.Contains(unreachable, n) {
				link.Cut()
				return nil
			}
			return c.Client().Ping(s.ctx).Err()
		})
	}
	return opened
}

func (s *shop) addNodes(lane string, nodes ...*lab.Node) {
	s.lanes(lane)
	s.groups = append(s.groups, nodeGroup{lane, nodes, s.connect(nodes)})
}

func (s *shop) addSeller(name string, nodes []*lab.Node, unreachable ...*lab.Node) *seller {
	s.lanes("client " + name)
	return &seller{name: name, lane: "client " + name, nodes: s.connect(nodes, unreachable...)}
}

func (s *shop) addStorage() {
	s.lanes(storageLane)
	s.set(storageLane, LaneIdle, fmt.Sprint("stock ", shopStock))
	if s.fenced {
		s.lanes(tokenLane)
	}
}

// await reads the nodes into their lanes until they match a pattern. It has a character for
// each group: the holder's name, '-' for no key, 'x' for down, or '?' for any of them.
func (s *shop) await(pattern string) {
	s.do(func() error {
		deadline := time.Now().Add(2 * s.ttl)
		for i := 0; i < len(s.groups); {
			g := s.groups[i]
			if holder, agree := g.holder(s.ctx); agree && (pattern[i] == '?' || pattern[i:i+1] == holder) {
				s.showHolder(g.lane, holder)
				i++
			} else if i = 0; !sleep(s.ctx, 5*time.Millisecond) {
				return s.ctx.Err()
			} else if time.Now().After(deadline) {
				return errTooSlow
			}
		}
		return nil
	})
}

func (s *shop) showHolder(lane, holder string) {
	switch holder {
	case "x":
		s.set(lane, LaneDown, "down")
	case "-":
		s.set(lane, LaneIdle, "free")
	default:
		s.set(lane, LaneHolds, "lock: "+holder)
	}
}

// holder is the group's character in a pattern, if all its nodes reply the same.
func (g nodeGroup) holder(ctx context.Context) (holder string, agree bool) {
	for i, n := range g.nodes {
		one := "x"
		if n.State() != lab.Down {
			switch c := readCopies(ctx, g.readers[i], []string{shopItem})[0]; c.vote {
			case VoteFree:
				one = "-"
			case VoteOther:
				one = c.owner
			default:
				return "", false
			}
		}
		if i > 0 && one != holder {
			return "", false
		}
		holder = one
	}
	return holder, true
}

// tryLock makes one attempt with the lock core. Nothing renews the lock.
func (s *shop) tryLock(c *seller, ttl time.Duration) error {
	// Durable, so that fencing tokens count 1, 2, 3.
	locker, err := lockcore.New(c.nodes, lockcore.WithOwner(c.name), lockcore.WithDurable())
	if err != nil {
		return err
	}
	// The connections go first, so that nothing waits on a link that is cut.
	s.cleanup(func() error { node.CloseAll(c.nodes); _ = locker.Close(); return nil })
	c.lock, err = locker.Acquire(s.ctx, shopItem, lockcore.WithTTL(ttl), lockcore.WithNodeTimeout(s.ttl/2), lockcore.WithWait(0), lockcore.WithWatchdog(false))
	return err
}

func (s *shop) acquire(c *seller, ttl time.Duration) {
	s.do(func() error { return s.tryLock(c, ttl) })
	s.set(c.lane, LaneHolds, "acquired")
	if s.fenced {
		s.set(c.lane, LaneHolds, fmt.Sprint("token ", c.token()))
	}
}

// token is the fencing token, 0 without a lock of the lock core.
func (c *seller) token() int64 {
	if c.lock == nil {
		return 0
	}
	return c.lock.Fence()
}

// withToken names the fencing token, but only where the storage checks it.
func (s *shop) withToken(c *seller) string {
	if !s.fenced {
		return ""
	}
	return fmt.Sprint(" with token ", c.token())
}

// validity is how many milliseconds the client's lock has left. It must have some.
func (s *shop) validity(c *seller) (ms int64) {
	s.do(func() error {
		if ms = c.lock.Remaining().Milliseconds(); ms <= 0 {
			return errTooSlow
		}
		return nil
	})
	return ms
}

func (s *shop) rows(c *seller) store.Access {
	if s.fenced {
		return s.store.Fenced(0, shopItem, c.token())
	}
	return s.store.Plain(0, shopItem)
}

func (s *shop) readStock(c *seller) int64 {
	s.do(func() (err error) {
		c.read, err = s.rows(c).Read(s.ctx)
		return err
	})
	if s.fenced {
		s.set(tokenLane, LaneIdle, fmt.Sprint(c.token()))
	}
	return c.read.Amount
}

// sell writes the stock that the client has read, less one, and returns that number. newest is
// the token for which the storage rejected the write, 0 if it accepted it.
func (s *shop) sell(c *seller) (wrote, newest int64) {
	wrote = c.read.Amount - 1
	s.do(func() error {
		var stale *fence.StaleError
		switch err := s.rows(c).Write(s.ctx, c.read, store.Entry{Worker: c.name, Amount: -1}); {
		case errors.As(err, &stale):
			newest = stale.Newest
			s.set(c.lane, LaneIdle, "REJECTED")
			return nil
		case err != nil:
			return err
		}
		s.set(c.lane, LaneHolds, fmt.Sprint("write ", wrote))
		return s.audit()
	})
	return wrote, newest
}

// audit compares the stock with the ledger, for the storage lane and the result.
func (s *shop) audit() error {
	item, err := s.store.Plain(0, shopItem).Read(s.ctx)
	if err != nil {
		return err
	}
	books, err := s.store.Audit(s.ctx, 0)
	if err != nil {
		return err
	}
	s.set(storageLane, LaneIdle, fmt.Sprint("stock ", item.Amount))
	s.trace.Result = fmt.Sprintf("%d sold, stock %d.", books.Entries, item.Amount)
	if s.trace.Damaged = books.Damaged(); s.trace.Damaged {
		s.set(storageLane, LaneHarm, fmt.Sprintf("%d (expected %d)", item.Amount, shopStock-books.Entries))
		s.trace.Result = fmt.Sprintf("Lost update: %d sold, but the stock fell by %d.", books.Entries, shopStock-item.Amount)
	}
	return nil
}

// conclude adds the lesson to the result and returns the first error of the run.
func (s *shop) conclude(lesson string) error {
	s.trace.Result += " " + lesson
	return s.err
}
