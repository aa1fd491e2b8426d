package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/demo/lab"
	"dlock/demo/store"
	"dlock/lockcore"
	"dlock/lockcore/fence"
	"dlock/lockcore/node"
	"dlock/lockcore/oneline"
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
// database. The tour's stage builds on it. Its first error sticks and turns the later calls
// into no-ops, so that a story reads as its list of steps.
type shop struct {
	*recorder
	ctx      context.Context
	err      error
	resource string // the name of the lock
	// Without quarantine, fencing tokens count 1, 2, 3 and an empty node votes at once.
	fenced, quarantine bool
	store              *store.Store
	groups             []nodeGroup
	sellers            []*seller
	// votes are those that await has read last; need of them make a holder.
	votes       []NodeVote
	need        int
	storageNote string
}

// nodeGroup is a lane of nodes that store the same.
type nodeGroup struct {
	lane  string
	nodes []stageNode
}

type seller struct {
	// name is that of its lane and in its token; title is the name in a sentence.
	name, title string
	note        string // for its Role
	nodes       []*node.Node
	links       []*gatedLink
	locker      *lockcore.Locker
	lock        *lockcore.Lock
	read        store.Item
}

func openShop(ctx context.Context, r *recorder, fenced bool) *shop {
	s := &shop{recorder: r, ctx: ctx, resource: shopItem, fenced: fenced}
	s.store, s.err = store.Open(ctx, "")
	if s.err == nil {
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
		if len(s.given) >= count && kind == s.kind {
			nodes = s.given[:count]
			s.resetNodes(nodes)
			return s.err
		}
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

// resetNodes makes nodes that were used before run, and be empty.
func (s *shop) resetNodes(nodes []*lab.Node) {
	for _, n := range nodes {
		if n.State() != lab.Up { // an earlier step or attempt has killed it
			s.do(func() error { return n.Restart(s.ctx, true) })
		}
	}
	readers, _ := s.connect(nodes)
	for _, n := range readers { // an earlier attempt may have left its locks
		s.do(func() error { return n.Client().FlushAll(s.ctx).Err() })
	}
}

// connect opens a connection to each node, over a link of its own.
func (s *shop) connect(nodes []*lab.Node) (opened []*node.Node, links []*gatedLink) {
	for _, n := range nodes {
		s.do(func() error {
			link := newGatedLink()
			o := linked(n.Name(), link.dial)
			o.Timeout += 2 * s.ttl // for a busy machine
			c, err := node.Open(n.URL(), o)
			if err != nil {
				return err
			}
			s.cleanup(func() error {
				_ = c.Close()
				return nil
			})
			opened = append(opened, c)
			links = append(links, link)
			return c.Client().Ping(s.ctx).Err()
		})
	}
	return opened, links
}

func (s *shop) addNodes(lane string, nodes ...*lab.Node) []stageNode {
	g := nodeGroup{lane: lane}
	readers, _ := s.connect(nodes)
	for i, reader := range readers {
		g.nodes = append(g.nodes, stageNode{nodes[i], reader.Client()})
	}
	s.lanes(lane)
	s.groups = append(s.groups, g)
	return g.nodes
}

// newSeller connects a client that has no lane.
func (s *shop) newSeller(title string, nodes []*lab.Node) *seller {
	c := &seller{name: strings.ToLower(title), title: title}
	c.nodes, c.links = s.connect(nodes)
	options := []lockcore.Option{lockcore.WithOwner(c.name)}
	if !s.quarantine {
		options = append(options, lockcore.WithDurable())
	}

	s.do(func() (err error) {
		if c.locker, err = lockcore.New(c.nodes, options...); err == nil {
			// The connections go first, so that nothing waits on a link that is cut.
			s.cleanup(func() error {
				node.CloseAll(c.nodes)
				_ = c.locker.Close()
				return nil
			})
		}
		return err
	})
	return c
}

func (s *shop) addSeller(title string, nodes []*lab.Node) *seller {
	c := s.newSeller(title, nodes)
	s.lanes(c.name)
	s.sellers = append(s.sellers, c)
	s.need = lockcore.Quorum(len(nodes))
	return c
}

// partition cuts a client's links to the node of an index and to all after it.
func (s *shop) partition(c *seller, first int) {
	for _, link := range c.links[min(first, len(c.links)):] {
		link.Cut()
	}
}

// mark changes a client's lane from the next step on. The tour shows the note beside the label.
func (s *shop) mark(c *seller, state LaneState, label, note string) {
	s.set(c.name, state, label)
	c.note = note
}

// step records a step, and the tour's picture of it.
func (s *shop) step(from, to, format string, args ...any) {
	s.recorder.step(from, to, format, args...)

	m := Moment{Resource: s.resource, Need: s.need, Votes: s.votes}
	add := func(lane, note string) {
		if i := slices.Index(s.trace.Lanes, lane); i >= 0 {
			c := s.cells[i]
			if c.State == LaneHolds {
				c.Label = "HOLDS " + s.resource
			}
			m.Roles = append(m.Roles, Role{
				Name: lane,
				Does: cmp.Or(c.Label, "idle"),
				Note: note,
				Harm: c.State == LaneHarm,
			})
		}
	}
	for _, c := range s.sellers {
		add(c.name, c.note)
	}
	add(storageLane, s.storageNote)
	s.trace.moments = append(s.trace.moments, m)
}

func (s *shop) addStorage() {
	s.lanes(storageLane)
	s.set(storageLane, LaneIdle, fmt.Sprint("stock ", shopStock))
	if s.fenced {
		s.lanes(tokenLane)
	}
}

func (s *shop) key() string { return lockcore.Key(lockcore.DefaultPrefix, s.resource) }

// until polls until ok returns true, for a few TTLs at most.
func (s *shop) until(what string, ok func() bool) {
	s.do(func() error {
		if poll(s.ctx, 4*s.ttl, 5*time.Millisecond, ok) {
			return nil
		}
		return cmp.Or(s.ctx.Err(), fmt.Errorf("%s: %w", what, errTooSlow))
	})
}

// read reads nodes until those that are up match a pattern, which has a [NodeVote.letter] for
// each node, or ? for any vote.
func (s *shop) read(nodes []stageNode, pattern string) []NodeVote {
	votes := make([]NodeVote, len(nodes))
	var differs error
	s.until("the expected votes", func() bool {
		for i, n := range nodes {
			votes[i], differs = n.vote(s.ctx, s.key())
			isExpected := votes[i].Dead || pattern[i] == '?' || votes[i].letter() == pattern[i]
			if differs == nil && !isExpected {
				differs = fmt.Errorf("%s reports %q", n.Name(), votes[i].Word())
			}
			if differs != nil {
				return false
			}
		}
		return true
	})
	s.err = oneline.Join(s.err, differs)
	return votes
}

// await reads the nodes into their lanes. Its pattern has a letter for each group.
func (s *shop) await(pattern string) {
	var nodes []stageNode
	var want string
	for i, g := range s.groups {
		nodes = append(nodes, g.nodes...)
		want += strings.Repeat(pattern[i:i+1], len(g.nodes))
	}
	s.votes = withoutCountdown(s.read(nodes, want))
	if s.err != nil {
		return
	}

	first := 0
	for _, g := range s.groups {
		v := &s.votes[first]
		switch {
		case v.Dead:
			s.set(g.lane, LaneDown, "down")
		case v.Owner == "":
			s.set(g.lane, LaneIdle, "free")
		default:
			s.set(g.lane, LaneHolds, v.Owner)
		}
		first += len(g.nodes)
		if len(g.nodes) == 1 && len(s.groups) > 1 {
			v.Node = g.lane // such as "primary"
		}
	}
}

// tryLock makes one attempt, for a lock that nothing renews, unless more says otherwise.
func (s *shop) tryLock(c *seller, ttl time.Duration, more ...lockcore.Option) (err error) {
	options := []lockcore.Option{
		lockcore.WithTTL(ttl),
		lockcore.WithNodeTimeout(min(ttl, longLease/2) * 3 / 4),
		lockcore.WithWait(0),
		lockcore.WithWatchdog(false),
	}
	c.lock, err = c.locker.Acquire(s.ctx, s.resource, append(options, more...)...)
	return err
}

func (s *shop) release(c *seller) { s.do(func() error { return c.lock.Release(s.ctx) }) }

func (s *shop) acquire(c *seller, ttl time.Duration) {
	s.do(func() error { return s.tryLock(c, ttl) })
	s.mark(c, LaneHolds, "acquired", "")
	if s.fenced {
		s.mark(c, LaneHolds, fmt.Sprint("token ", c.token()), fmt.Sprint("fencing token ", c.token()))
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

// stillHolds checks that the client's lock has not expired by its own clock.
func (s *shop) stillHolds(c *seller) {
	s.do(func() error {
		if !c.lock.Valid() {
			return fmt.Errorf("%s holding the lock: %w", c.name, errTooSlow)
		}
		return nil
	})
}

// twoHolders has the second client acquire the lock while the first one's is valid.
func (s *shop) twoHolders(first, second *seller, pattern string) {
	s.acquire(second, shopTTL)
	s.await(pattern)
	s.stillHolds(first)
	first.note = "unaware that the lock is lost"
	s.mark(second, LaneHarm, "2 holders", "in the critical section with "+first.title)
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
		s.storageNote = fmt.Sprint("highest token seen: ", c.token())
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
			s.mark(c, LaneIdle, "REJECTED", fmt.Sprintf("fencing token %d is too low", c.token()))
			return nil
		case err != nil:
			return err
		}
		s.set(c.name, LaneHolds, fmt.Sprint("write ", wrote))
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
	s.trace.Result = fmt.Sprintf("No lost update: %d sold, stock %d.", books.Entries, item.Amount)
	s.trace.Damaged = books.Damaged()
	if s.trace.Damaged {
		s.set(storageLane, LaneHarm, fmt.Sprintf("%d (expected %d)", item.Amount, shopStock-books.Entries))
		s.trace.Result = fmt.Sprintf("Lost update: %d sold, but the stock fell by %d.",
			books.Entries, shopStock-item.Amount)
	}
	return nil
}

// conclude adds the lesson to the result and returns the first error of the run.
func (s *shop) conclude(lesson string) error {
	s.trace.Result += " " + lesson
	return s.err
}
