package who

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Reach is what is known of the nodes of a Redlock that its clients reach.
type Reach struct {
	Nodes []SampledNode
	// Skips is sorted by the number of missed nodes, the highest first.
	Skips []Skip
	// Confined has the keys that some client keeps trying on too few nodes for a quorum, with their number.
	Confined map[string]int
	// OnQuorum has the keys whose clients' tokens a quorum of nodes has received or stored.
	OnQuorum map[string]bool
	// Unseen has, by key, the nodes on which no token of its clients was found.
	Unseen map[string][]string
}

// SampledNode says for how long a node was sampled, and why the last attempt has failed if it did.
type SampledNode struct {
	Name      string
	TracedFor time.Duration
	Err       error
	// Unchecked says that it had no turn, although its list of clients is missing or leaves a question open.
	Unchecked bool
}

// Skip says that some clients keep trying the locks of one group without some nodes.
type Skip struct {
	// Keys has the most recently tried first.
	Keys  []string
	Hosts []string
	// Reached and Missed have the names of nodes. A node without evidence is in neither.
	Reached, Missed []string
	// OtherHosts try each of those keys too, and reach a missed node.
	OtherHosts []string
	// MayStopAtQuorum says that the reached nodes are exactly a quorum, so the clients may not want the others.
	MayStopAtQuorum bool
}

func (c *comparison) reach() Reach {
	r := Reach{Skips: c.skips(), OnQuorum: make(map[string]bool), Unseen: make(map[string][]string)}
	r.Confined = c.confined()
	for _, n := range c.nodes {
		r.Nodes = append(r.Nodes, SampledNode{Name: n.name, TracedFor: n.tracedFor, Unchecked: n.tracedFor == 0 && n.active == nil})
	}
	seen := make(map[string]nodeSet)
	for _, route := range c.routes {
		for key := range route.keys {
			r.OnQuorum[key] = r.OnQuorum[key] || c.hasQuorum(route)
			seen[key] |= route.proven
		}
	}
	for key, nodes := range seen {
		r.Unseen[key] = c.names(c.all &^ (nodes | c.down))
	}
	return r
}

func (c *comparison) skips() (skips []Skip) {
	const fewestGrants = 2 // one attempt may have been cancelled on its way
	type pattern struct {
		group           string
		reached, missed nodeSet
	}
	patterns := make(map[pattern][]*attempt)
	for _, r := range c.routes {
		if r.missed != 0 {
			alike := pattern{r.group, r.reached(), r.missed}
			patterns[alike] = append(patterns[alike], r.grants...)
		}
	}

	for p, grants := range patterns {
		if len(grants) < fewestGrants {
			continue
		}
		skip := Skip{Reached: c.names(p.reached), Missed: c.names(p.missed), MayStopAtQuorum: p.reached.size() == c.quorum}
		skips = append(skips, c.byRivals(skip, grants, p.missed)...)
	}
	slices.SortFunc(skips, func(a, b Skip) int {
		return cmp.Or(
			cmp.Compare(len(b.Missed), len(a.Missed)),
			cmp.Compare(len(b.OtherHosts), len(a.OtherHosts)),
			slices.Compare(a.Hosts, b.Hosts),
			slices.Compare(a.Reached, b.Reached),
			slices.Compare(a.Keys, b.Keys),
		)
	})
	return skips
}

// byRivals completes a skip. The keys that are also tried on the missed nodes get one of their own, since clients of
// different keys exclude each other nowhere.
func (c *comparison) byRivals(skip Skip, grants []*attempt, missed nodeSet) (skips []Skip) {
	rivals := make(map[string][]string) // by key
	byRivals := make(map[string][]*attempt)
	for _, g := range grants {
		hosts, isKnown := rivals[g.key]
		if !isKnown {
			hosts = c.rivalsOf(g.key, c.groups[g.group], missed)
			rivals[g.key] = hosts
		}
		alike := strings.Join(hosts, " ")
		byRivals[alike] = append(byRivals[alike], g)
	}
	for _, alike := range byRivals {
		skip.Keys, skip.Hosts = keysAndHosts(alike)
		skip.OtherHosts = rivals[skip.Keys[0]]
		skips = append(skips, skip)
	}
	return skips
}

func keysAndHosts(grants []*attempt) (keys, hosts []string) {
	slices.SortFunc(grants, func(a, b *attempt) int { return b.at.Compare(a.at) })
	listed := make(map[string]bool)
	for _, g := range grants {
		if !listed[g.key] {
			listed[g.key] = true
			keys = append(keys, g.key)
		}
		hosts = append(hosts, g.host)
	}
	slices.Sort(hosts)
	return keys, slices.Compact(hosts)
}

// rivalsOf lists the hosts that have tried a key, and that reach any of some nodes.
func (c *comparison) rivalsOf(key string, g *groupUse, nodes nodeSet) (hosts []string) {
	for _, r := range g.routes {
		if r.keys[key] && r.proven&nodes != 0 {
			hosts = append(hosts, r.host)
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

// addReach adds to a report what is known of the other nodes of a Redlock.
func (s *Session) addReach(r *Report) {
	if len(s.nodes) < 2 {
		return
	}
	r.Voter = s.nodes[s.voters.sampled].Name()
	defer s.addSkipped(r)
	if !s.tour.isOn {
		return
	}
	s.tokens.mu.Lock()
	defer s.tokens.mu.Unlock()
	c := s.tokens.compare(s.downNodes())
	s.tour.updateEvidence(c)
	for i := range r.Locks {
		s.locks[r.Locks[i].Key].discountAttempts(&r.Locks[i], c)
	}
	if !s.tour.checksAll {
		return
	}

	r.Reach = c.reach()
	for key, token := range s.voters.granted {
		r.Reach.OnQuorum[key] = r.Reach.OnQuorum[key] || token != ""
	}
	for i := range r.Reach.Nodes {
		n := &r.Reach.Nodes[i]
		n.Unchecked = n.Unchecked || n.TracedFor == 0 && (s.tour.unproven|s.tour.usedByOthers).has(i)
	}
	for _, srv := range s.servers {
		if !srv.unneeded {
			r.Reach.Nodes[srv.voter].Err = srv.Err
		}
	}
}
