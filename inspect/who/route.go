package who

import (
	"math/bits"
	"slices"
	"time"
)

// This file finds the nodes of a Redlock that a client reaches and misses. No two nodes are sampled at once, so one
// attempt is never seen on both, and a node is missed only if the client has left no sign there.

// nodeSet has a bit for each node's index.
type nodeSet uint64

const maxVoters = 64

func only(voter int) nodeSet         { return 1 << voter }
func (s nodeSet) has(voter int) bool { return s&only(voter) != 0 }
func (s nodeSet) first() int         { return bits.TrailingZeros64(uint64(s)) }
func (s nodeSet) size() int          { return bits.OnesCount64(uint64(s)) }

// route is what is known of the nodes that a party reaches.
type route struct {
	party
	keys map[string]bool // that it has tried
	// grants are its attempts that were granted and released. A client may stop at a refusal, or still be on its way
	// to the next node, so no others show that it misses one.
	grants []*attempt
	// proven has the nodes that have received or stored its tokens, and connected those that its host has used meanwhile.
	proven, connected nodeSet
	missed            nodeSet
}

func (r *route) reached() nodeSet { return (r.proven | r.connected) &^ r.missed }

// comparison is the evidence of a [tokenLog], by party. It is valid while the log is locked.
type comparison struct {
	*tokenLog
	quorum int
	all    nodeSet
	// down has the nodes that dlock cannot read.
	down   nodeSet
	routes map[party]*route
	groups map[string]*groupUse
}

// groupUse is what all clients of a group have done.
type groupUse struct {
	routes   []*route
	attempts [][]*attempt // by node
	proven   nodeSet      // by any route
	// silent has the nodes that got no attempt during their samples, although another kept getting them.
	silent nodeSet
	// isFrequent says that one visit could show that.
	isFrequent bool
}

func (t *tokenLog) compare(down nodeSet) *comparison {
	c := &comparison{
		tokenLog: t,
		quorum:   len(t.nodes)/2 + 1,
		all:      only(len(t.nodes)) - 1,
		down:     down,
		routes:   make(map[party]*route),
		groups:   make(map[string]*groupUse),
	}
	for _, n := range t.nodes {
		for _, a := range n.attempts {
			c.add(a)
		}
	}
	for _, g := range c.groups {
		c.findSilent(g)
		for _, r := range g.routes {
			c.findMissed(r, g.silent)
		}
	}
	return c
}

func (c *comparison) add(a *attempt) {
	if c.groups[a.group] == nil {
		c.groups[a.group] = &groupUse{attempts: make([][]*attempt, len(c.nodes))}
	}
	g := c.groups[a.group]
	if c.routes[a.party] == nil {
		c.routes[a.party] = &route{party: a.party, keys: make(map[string]bool)}
		g.routes = append(g.routes, c.routes[a.party])
	}
	r := c.routes[a.party]
	r.keys[a.key] = true
	r.proven |= only(a.voter)
	if c.stored[a.keyToken] != nil {
		r.proven |= c.stored[a.keyToken].on
	}
	if a.wasGranted() {
		r.grants = append(r.grants, a)
	}
	g.attempts[a.voter] = append(g.attempts[a.voter], a)
	g.proven |= r.proven
}

// findSilent compares each node's turns with the pace of the attempts before and after them.
func (c *comparison) findSilent(g *groupUse) {
	// Two attempts show a pace. Only a third, after the turns, shows that it has lasted.
	const fewestAttempts = 3
	for voter, attempts := range g.attempts {
		if len(attempts) < fewestAttempts-1 {
			continue
		}
		telling := max(2*c.nodes[voter].longestPause(attempts), glanceTime)
		g.isFrequent = g.isFrequent || telling <= turnTime
		inUse := period{attempts[0].at, attempts[len(attempts)-1].at}
		for i, n := range c.nodes {
			if len(attempts) >= fewestAttempts && !g.proven.has(i) && n.tracedDuring(inUse) >= telling {
				g.silent |= only(i)
			}
		}
	}
}

// longestPause is the longest known time without any of some attempts. While the trace was on other nodes, only
// CLIENT LIST shows that a client has paused.
func (n *nodeTokens) longestPause(attempts []*attempt) (longest time.Duration) {
	for i, a := range attempts[1:] {
		pause := a.tracedFor - attempts[i].tracedFor
		wasAway := a.at.Sub(attempts[i].at)-pause >= glanceTime
		if wasAway { // it has the end of one pause and the start of another
			pause = max(pause/2, attempts[i].idle)
		}
		longest = max(longest, pause)
	}
	return max(longest, attempts[0].tracedFor-n.forgotten, n.tracedFor-attempts[len(attempts)-1].tracedFor)
}

func (c *comparison) findMissed(r *route, silent nodeSet) {
	if len(r.grants) == 0 {
		return
	}
	use := c.useOfNodes(r, r.grants)
	r.connected = use.connected
	r.missed = c.missedNodes(use, silent)
	stopsAtQuorum := r.reached().size() == c.quorum && r.missed&^use.loggedIn == 0
	if stopsAtQuorum || r.missed != 0 && c.wasAlwaysRefused(r) {
		r.missed = 0
	}
}

// nodeUse is what the nodes' lists of clients show of a party since some of its attempts.
type nodeUse struct{ connected, unused, loggedIn nodeSet }

func (c *comparison) useOfNodes(r *route, attempts []*attempt) (use nodeUse) {
	since := slices.MinFunc(attempts, func(a, b *attempt) int { return a.at.Compare(b.at) }).at
	for i, n := range c.nodes {
		p := peer{host: r.host}
		listed := slices.IndexFunc(attempts, func(a *attempt) bool { return a.listed.has(i) })
		if listed >= 0 {
			p = attempts[listed].peer
		}
		if n.lists(p) {
			use.loggedIn |= only(i)
		}
		switch {
		case r.proven.has(i):
		case n.hasBeenActive(p, since):
			use.connected |= only(i)
		case listed < 0:
		case !c.mayHaveOtherAddress(p, c.nodes[attempts[listed].voter], n, since), c.heldWithout(r, i):
			use.unused |= only(i)
		}
	}
	return use
}

func (c *comparison) missedNodes(use nodeUse, silent nodeSet) nodeSet {
	// One silent node alone may be in quarantine, where a script refuses its clients without touching their keys.
	if (c.all &^ (use.unused | silent | c.down)).size() < c.quorum {
		return use.unused | silent
	}
	return use.unused
}

// confined has the keys that some party keeps trying on too few nodes for a quorum, with the number of those nodes.
// Unlike for a [Skip], refusals count: the party may have no other node, or stop at the first that refuses it.
func (c *comparison) confined() map[string]int {
	const fewestAttempts = 2 // one may still be on its way
	type keyOfParty struct {
		party
		key string
	}
	attempts := make(map[keyOfParty][]*attempt)
	for _, n := range c.nodes {
		for _, a := range n.attempts {
			id := keyOfParty{a.party, a.key}
			attempts[id] = append(attempts[id], a)
		}
	}
	confined := make(map[string]int)
	for id, tried := range attempts {
		r := c.routes[id.party]
		if len(tried) < fewestAttempts || c.hasQuorum(r) {
			continue
		}
		missed := c.missedNodes(c.useOfNodes(r, tried), c.groups[id.group].silent)
		nodes := (c.all &^ missed).size()
		if nodes < c.quorum {
			confined[id.key] = max(confined[id.key], nodes)
		}
	}
	return confined
}

// mayHaveOtherAddress reports whether a peer of one node may be among the active ones of another, as behind NAT.
func (c *comparison) mayHaveOtherAddress(p peer, own, other *nodeTokens, since time.Time) bool {
	// If each node has a local client, that has the same address everywhere, and all nodes list equally many.
	hasMost := !slices.ContainsFunc(c.nodes, func(n *nodeTokens) bool { return len(n.active) > len(other.active) })
	for alias := range other.active {
		if alias.isDlock != p.isDlock || !other.hasBeenActive(alias, since) {
			continue
		}
		listsBoth := func(n *nodeTokens) bool { return n.lists(p) && n.lists(alias) }
		if !slices.ContainsFunc(c.nodes, listsBoth) || hasMost && !own.lists(alias) {
			return true
		}
	}
	return false
}

// heldWithout reports whether a node has stayed free during a hold that was too long for reads at different times to explain that.
func (c *comparison) heldWithout(r *route, voter int) bool {
	return slices.ContainsFunc(r.grants, func(g *attempt) bool {
		s := c.stored[g.keyToken]
		return s != nil && s.free.has(voter) && s.last.Sub(s.first) >= time.Second
	})
}

// wasAlwaysRefused reports whether each grant has met another token on a node that the party reaches. Its client may
// have stopped there.
func (c *comparison) wasAlwaysRefused(r *route) bool {
	rivals := make(map[string][]*storedToken)
	for id, s := range c.stored {
		if r.keys[id.key] {
			rivals[id.key] = append(rivals[id.key], s)
		}
	}
	return !slices.ContainsFunc(r.grants, func(g *attempt) bool {
		return !slices.ContainsFunc(rivals[g.key], func(s *storedToken) bool {
			overlaps := s.first.Before(g.released.Add(skew)) && s.last.After(g.at.Add(-skew))
			return s != c.stored[g.keyToken] && overlaps && s.on&r.reached()&^only(g.voter) != 0
		})
	})
}

func (c *comparison) lacksQuorum(r *route) bool { return (c.all &^ r.missed).size() < c.quorum }
func (c *comparison) hasQuorum(r *route) bool   { return r.proven.size() >= c.quorum }

// unproven returns the nodes whose samples could show whether the clients of some locks reach a quorum. Without keys,
// it leaves out the groups of which some client does, or that are too rarely used.
func (c *comparison) unproven(keys []string) (nodes nodeSet) {
	for _, g := range c.groups {
		isOpen := g.isFrequent && !slices.ContainsFunc(g.routes, c.hasQuorum)
		for _, r := range g.routes {
			matters := isOpen && len(keys) == 0 || slices.ContainsFunc(keys, func(key string) bool { return r.keys[key] })
			needsSamples := len(r.grants) > 0 && !c.hasQuorum(r) && !c.isUndecided(r)
			if matters && needsSamples {
				nodes |= c.worthSampling(r)
			}
		}
	}
	return nodes
}

// worthSampling returns no node if those that had no full turn cannot complete a party's quorum.
func (c *comparison) worthSampling(r *route) nodeSet {
	open := c.all &^ (r.proven | r.missed)
	untraced := open
	for i, n := range c.nodes {
		if n.tracedFor-n.forgotten >= glanceTime { // the running sample completes the turn
			untraced &^= only(i)
		}
	}
	if (r.proven | untraced).size() < c.quorum {
		return 0
	}
	return open
}

// isUndecided reports whether the next census may show that a party lacks a quorum.
func (c *comparison) isUndecided(r *route) bool {
	wasListed := slices.ContainsFunc(r.grants, func(g *attempt) bool { return g.listed != 0 })
	mayBeListed := slices.ContainsFunc(r.grants, func(g *attempt) bool {
		_, isOpen := c.nodes[g.voter].lasting[g.addr]
		return isOpen
	})
	return mayBeListed && !wasListed && r.reached().size() < c.quorum
}

// usedByOthers returns the nodes that a host has recently used without using the traced one, or that some party misses
// while any host uses them.
func (c *comparison) usedByOthers(traced int, now time.Time) (nodes nodeSet) {
	var missed nodeSet
	for _, r := range c.routes {
		missed |= r.missed
	}
	since := now.Add(-quietTime)
	for i, n := range c.nodes {
		for p := range n.active {
			isNew := missed.has(i) || !c.nodes[traced].hasBeenActive(p, since.Add(-quietTime))
			if !p.isDlock && isNew && n.hasBeenActive(p, since) {
				nodes |= only(i)
			}
		}
	}
	return nodes
}
