package who

import (
	"cmp"
	"maps"
	"math/bits"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/trace"
	"dlock/lockcore/node"
)

// This file finds the nodes of a Redlock that a client does not reach. A client may stop at the first refusal, or still be
// on its way to the next node. So only a token counts that each of its nodes has granted, and that was then released.

// Reach is what the samples of all nodes of a Redlock show of its clients.
type Reach struct {
	Nodes []SampledNode
	// Skips is sorted by the number of missed nodes, the highest first.
	Skips []Skip
	// OnQuorum has the keys of which a quorum of nodes has received or stored one token.
	OnQuorum map[string]bool
}

// SampledNode says for how long a node was sampled, and why the last attempt has failed if it did.
type SampledNode struct {
	Name  string
	Heard time.Duration
	Err   error
}

// Skip says that some clients keep trying the locks of one group without some nodes.
type Skip struct {
	// Keys has the most recently tried first.
	Keys  []string
	Hosts []string
	// Reached and Missed have the names of nodes. A node that was not sampled at the time is in neither.
	Reached, Missed []string
	// OtherHosts try locks of that group on the missed nodes.
	OtherHosts []string
	// MayStopAtQuorum says that the reached nodes are just the first quorum, so the clients may not want the others.
	MayStopAtQuorum bool
}

// nodeSet has a bit for each node's index.
type nodeSet uint64

const maxVoters = 64

func only(voter int) nodeSet         { return 1 << voter }
func (s nodeSet) has(voter int) bool { return s&only(voter) != 0 }
func (s nodeSet) size() int          { return bits.OnesCount64(uint64(s)) }
func (s nodeSet) first() int         { return bits.TrailingZeros64(uint64(s)) }
func (s nodeSet) last() int          { return bits.Len64(uint64(s)) - 1 }

// grant is a token that a node has stored, from the attempt until the release.
type grant struct {
	trace.TokenUse // the attempt
	voter          int
	released       time.Time
}

// party is one host's clients of a group of locks, whose tokens have reached the same nodes.
type party struct {
	group, host string
	reached     nodeSet
}

type nodeConn struct {
	voter int
	addr  string
}

// comparison has the tokens of all nodes, indexed.
type comparison struct {
	*tokenLog
	quorum int
	// reached and granted are by token.
	reached, granted map[uint64]nodeSet
	grants           []grant
	// byConn and byHost have the nodes that any token of a sender has reached.
	byConn map[nodeConn]nodeSet
	byHost map[string]nodeSet
	// tried has the nodes on which each host has tried a key, and alone the uses of tokens that only one node received.
	tried map[string]map[string]nodeSet
	alone map[string][]*trace.TokenUse
}

func (t *tokenLog) reach() Reach {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := comparison{
		tokenLog: t,
		quorum:   len(t.nodes)/2 + 1,
		reached:  t.reachedNodes(),
		granted:  make(map[uint64]nodeSet),
		byConn:   make(map[nodeConn]nodeSet),
		byHost:   make(map[string]nodeSet),
		tried:    make(map[string]map[string]nodeSet),
		alone:    make(map[string][]*trace.TokenUse),
	}
	r := Reach{OnQuorum: make(map[string]bool)}
	for i, n := range t.nodes {
		r.Nodes = append(r.Nodes, SampledNode{n.name, n.heard, n.err})
		c.index(i, r.OnQuorum)
	}
	r.Skips = c.skips()
	return r
}

// index takes the uses of one node.
func (c *comparison) index(voter int, onQuorum map[string]bool) {
	attempts := make(map[uint64]*trace.TokenUse)
	for _, m := range c.nodes[voter].samples {
		for i := range m.Uses {
			u := &m.Uses[i]
			reached := c.reached[u.Token]
			if reached.size() == 1 {
				c.alone[u.Key] = append(c.alone[u.Key], u)
			}
			if !u.Releases {
				attempts[u.Token] = u
				c.noteAttempt(voter, u)
				onQuorum[u.Key] = onQuorum[u.Key] || reached.size() >= c.quorum
				continue
			}
			attempt := attempts[u.Token]
			if attempt != nil && attempt.Key == u.Key && c.isOnLock(*u) {
				c.granted[u.Token] |= only(voter)
				c.grants = append(c.grants, grant{*attempt, voter, u.At})
				delete(attempts, u.Token)
			}
		}
	}
}

func (c *comparison) noteAttempt(voter int, u *trace.TokenUse) {
	c.byConn[nodeConn{voter, u.Addr}] |= c.reached[u.Token]
	c.byHost[u.Host] |= c.reached[u.Token]
	if c.tried[u.Key] == nil {
		c.tried[u.Key] = make(map[string]nodeSet)
	}
	c.tried[u.Key][u.Host] |= only(voter)
}

// parties returns the grants of the tokens that some node did not receive, as the first of their nodes saw them.
func (c *comparison) parties() map[party][]grant {
	parties := make(map[party][]grant)
	for _, g := range c.grants {
		reached := c.reached[g.Token]
		wasNeverRefused := c.granted[g.Token] == reached
		if wasNeverRefused && reached.size() < len(c.nodes) && g.voter == reached.first() {
			p := party{dialect.GroupOf(g.Key), g.Host, reached}
			parties[p] = append(parties[p], g)
		}
	}
	return parties
}

func (c *comparison) skips() (skips []Skip) {
	type pattern struct {
		group           string
		reached, missed nodeSet
	}
	patterns := make(map[pattern][]grant)
	for p, grants := range c.parties() {
		reached := c.everReached(p, grants)
		missed := c.missedBy(grants) &^ reached
		// A process such as dlock run can be done with its quorum before it has connected to a distant node.
		mayExitEarly := len(c.nodes)-missed.size() >= c.quorum && !hasLastingConnection(grants)
		seemsToStop := c.isFirstQuorum(p.reached, missed) && c.mayBeConnected(p.host, missed)
		if missed == 0 || mayExitEarly || seemsToStop || c.hasTokenPerNode(p, grants) {
			continue
		}
		alike := pattern{p.group, reached, missed}
		patterns[alike] = append(patterns[alike], grants...)
	}

	for p, grants := range patterns {
		skip := Skip{Reached: c.names(p.reached), Missed: c.names(p.missed), OtherHosts: c.hostsOn(p.missed, p.group)}
		skip.Keys, skip.Hosts = keysAndHosts(grants)
		skip.MayStopAtQuorum = c.isFirstQuorum(p.reached, p.missed)
		skips = append(skips, skip)
	}
	slices.SortFunc(skips, func(a, b Skip) int {
		return cmp.Or(
			cmp.Compare(len(b.Missed), len(a.Missed)),
			slices.Compare(a.Hosts, b.Hosts),
			slices.Compare(a.Reached, b.Reached),
			slices.Compare(a.Keys, b.Keys),
		)
	})
	return skips
}

func keysAndHosts(grants []grant) (keys, hosts []string) {
	slices.SortFunc(grants, func(a, b grant) int { return b.At.Compare(a.At) })
	listed := make(map[string]bool)
	for _, g := range grants {
		if !listed[g.Key] {
			listed[g.Key] = true
			keys = append(keys, g.Key)
		}
		hosts = append(hosts, g.Host)
	}
	slices.Sort(hosts)
	return keys, slices.Compact(hosts)
}

// everReached returns the nodes that any token of a party's clients has reached. One host may run several services, so
// connections stand for the clients if they last.
func (c *comparison) everReached(p party, grants []grant) (reached nodeSet) {
	if !hasLastingConnection(grants) {
		return c.byHost[p.host]
	}
	for _, g := range grants {
		reached |= c.byConn[nodeConn{g.voter, g.Addr}]
	}
	return reached
}

func hasLastingConnection(grants []grant) bool {
	const lastingUses = 3
	uses := make(map[string]int)
	for _, g := range grants {
		uses[g.Addr]++
	}
	return slices.Max(slices.Collect(maps.Values(uses))) >= lastingUses
}

// missedBy returns the nodes that were sampled throughout several grants.
func (c *comparison) missedBy(grants []grant) (missed nodeSet) {
	const several = 2
	for i, n := range c.nodes {
		covered := 0
		for _, g := range grants {
			if covered < several && n.covers(g.At, g.released) {
				covered++
			}
		}
		if covered == several {
			missed |= only(i)
		}
	}
	return missed
}

// isFirstQuorum reports whether a client that tries the nodes in turn, and stops at a quorum, would reach the same ones.
func (c *comparison) isFirstQuorum(reached, missed nodeSet) bool {
	return reached.size() == c.quorum && reached.last() < missed.first()
}

// mayBeConnected is false if one of some nodes is known to have no client from a host.
func (c *comparison) mayBeConnected(host string, nodes nodeSet) bool {
	for i, n := range c.nodes {
		if nodes.has(i) && n.clients != nil && !hasLoggedInHost(n.clients, host) {
			return false
		}
	}
	return true
}

func hasLoggedInHost(clients map[string]Client, host string) bool {
	for _, client := range clients {
		if client.Host() == host && client.Name != node.ClientName && !client.takesNoLocks {
			return true
		}
	}
	return false
}

// hasTokenPerNode reports whether a party's tokens come with others on other nodes, as those of Redisson's Redlock do.
func (c *comparison) hasTokenPerNode(p party, grants []grant) bool {
	const mostCompared, near, nearOnOneHost = 20, 250 * time.Millisecond, time.Second
	if p.reached.size() > 1 {
		return false
	}
	compared := 0
	accompanied := 0
	for _, g := range slices.Backward(grants) {
		isCovered := func(n *nodeTokens) bool { return n != c.nodes[g.voter] && n.covers(g.At, g.released) }
		if compared == mostCompared || !slices.ContainsFunc(c.nodes, isCovered) {
			continue
		}
		accompanies := func(u *trace.TokenUse) bool {
			apart := min(u.At.Sub(g.At).Abs(), u.At.Sub(g.released).Abs())
			return c.reached[u.Token] != p.reached && (apart < near || u.Host == g.Host && apart < nearOnOneHost)
		}
		compared++
		if slices.ContainsFunc(c.alone[g.Key], accompanies) {
			accompanied++
		}
	}
	return 4*accompanied >= 3*compared
}

// hostsOn lists those that have tried a lock of a group on any of some nodes.
func (c *comparison) hostsOn(nodes nodeSet, group string) (hosts []string) {
	for key, byHost := range c.tried {
		for host, tried := range byHost {
			if tried&nodes != 0 && !slices.Contains(hosts, host) && dialect.GroupOf(key) == group {
				hosts = append(hosts, host)
			}
		}
	}
	slices.Sort(hosts)
	return hosts
}

func (c *comparison) names(nodes nodeSet) (names []string) {
	for i, n := range c.nodes {
		if nodes.has(i) {
			names = append(names, n.name)
		}
	}
	return names
}

// addReach adds what the other nodes of a Redlock have shown to a report.
func (s *Session) addReach(r *Report) {
	if len(s.nodes) < 2 {
		return
	}
	r.Voter = s.nodes[s.voters.sampled].Name()
	if !s.search.always {
		return
	}
	r.Reach = s.tokens.reach()
	for key, token := range s.voters.granted {
		r.Reach.OnQuorum[key] = r.Reach.OnQuorum[key] || token != ""
	}
	if len(r.Commands) == 0 {
		r.Commands = s.tokens.mostCommands()
	}
}
