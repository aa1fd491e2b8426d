package judge

import (
	"cmp"
	"slices"

	"dlock/inspect/evidence"
)

// Reply classifies one node's sample of one lock, for counting votes.
type Reply uint8

const (
	Silent   Reply = iota // unknown: the node is unreachable, was not queried yet or denies access
	Free                  // the key is absent, or all its holders have expired
	Stores                // the key has one or more tokens
	Blind                 // the key exists but its value could not be read, so it may be any token
	Foreign               // the value names no holder
	Separate              // the library writes a different token on each node, so differing copies may be one holder's
	Torn                  // the lock has several keys, and no token is in a majority of them
)

// Hold is one token in one node's copy of a lock, with its expiry.
type Hold struct {
	Token  string
	Expiry evidence.Expiry
}

// Observation is one node's vote on one lock. Token and Expiry are the first holder's, and Others has the
// rest. Tokens count only with Stores, Separate and Torn. With Blind and Foreign, Expiry is the key's.
type Observation struct {
	Reply  Reply
	Token  string
	Expiry evidence.Expiry
	Others []Hold
	// Shared says that the lock may have several holders at once.
	Shared bool
	// Cut is set if the node has more tokens than were read, so that one seen elsewhere may be here too.
	Cut bool
}

// holds calls f with each token.
func (o Observation) holds(f func(Hold)) {
	f(Hold{Token: o.Token, Expiry: o.Expiry})
	for _, h := range o.Others {
		f(h)
	}
}

func (o Observation) has(token string) bool {
	return o.Token == token || slices.ContainsFunc(o.Others, func(h Hold) bool { return h.Token == token })
}

// same reports whether two observations are equal apart from their expiries.
func (o Observation) same(other Observation) bool {
	sameToken := func(a, b Hold) bool { return a.Token == b.Token }
	return o.Reply == other.Reply && o.Token == other.Token && slices.EqualFunc(o.Others, other.Others, sameToken)
}

// fewNodes is the size of the stack buffers that avoid allocations for per-node values.
const fewNodes = 8

// Tally is one token with the nodes that store it, as indices into the observations. Torn nodes are not listed.
type Tally struct {
	Token string
	Nodes []int
	// Expiry is when its last copy expires.
	Expiry evidence.Expiry
	// Loss is when it loses its quorum unless it is renewed, and is unknown if it has no quorum.
	Loss evidence.Expiry
}

// Verdict is the result of counting the votes of all nodes.
type Verdict struct {
	State State
	// Tallies has one entry per token, sorted by most votes, then by token. It is empty if no token could be read.
	Tallies []Tally
	// Holders is how many leading entries of Tallies have a quorum. Only a shared lock has more than one.
	Holders int
	// Agree counts the nodes that store the first token. It is 1 for a single node whose value cannot be
	// read, since any value there holds the lock.
	Agree  int
	Silent int
	// Strange is set if a quorum stores non-token values, so that no token can have a quorum.
	Strange bool
	// Expiry is when the first token loses its quorum unless it is renewed, or else when its last copy expires.
	Expiry evidence.Expiry
}

// Judge counts the votes, one observation per configured node. quorum is at least 1. It is a pure function.
// An unreachable node never counts as free, and a minority never holds the lock.
func Judge(answers []Observation, quorum int) Verdict {
	return new(verdictBuffers).decide(answers, quorum)
}

// verdictBuffers has buffers that are reused for each verdict, which is therefore valid only until the next.
type verdictBuffers struct {
	tokenVotes []Tally
	nodes      []int
}

func (b *verdictBuffers) decide(answers []Observation, quorum int) Verdict {
	v := Verdict{Tallies: b.tokenVotes[:0]}
	b.nodes = b.nodes[:0]
	var unknownExpiries []evidence.Expiry // of copies whose token is not known
	blind := 0
	foreign := 0
	strange := 0
	alike := quorumSharesToken(answers, quorum)
	exclusive := false // some node stores a lock that only one client may hold
	for i, o := range answers {
		switch {
		case o.Reply == Silent:
			v.Silent++
		case o.Reply == Stores, o.Reply == Separate && alike:
			o.holds(func(h Hold) { b.count(&v, i, len(answers), h) })
			exclusive = exclusive || !o.Shared
		case o.Reply == Torn:
			o.holds(func(h Hold) { b.count(&v, -1, 0, h) })
			exclusive = true
		case o.Reply == Blind:
			blind++
			unknownExpiries = append(unknownExpiries, o.Expiry)
		case o.Reply == Foreign, o.Reply == Separate:
			foreign++
			unknownExpiries = append(unknownExpiries, o.Expiry)
			if o.Reply == Foreign {
				strange++
			}
		}
	}

	slices.SortStableFunc(v.Tallies, func(a, b Tally) int {
		return cmp.Or(cmp.Compare(len(b.Nodes), len(a.Nodes)), cmp.Compare(a.Token, b.Token))
	})
	for n := range v.Tallies {
		t := &v.Tallies[n]
		if len(t.Nodes) >= quorum {
			v.Holders++
			t.Loss = v.loss(answers, t, quorum)
		}
	}
	if len(v.Tallies) > 0 {
		v.Agree = len(v.Tallies[0].Nodes)
	}
	v.Strange = strange >= quorum

	different := len(v.Tallies)
	if foreign > 0 {
		different++
	}
	switch {
	case v.Holders > 0:
		v.State = Held
	case quorum == 1 && len(unknownExpiries) > 0:
		v.State = Held
		v.Agree = 1
	case max(v.maxPossibleVotes(answers), foreign)+blind+v.Silent >= quorum:
		// The most frequent value could have a quorum if all unknown votes are for it.
		v.State = Unknown
	case different >= 2 && (exclusive || foreign > 0):
		v.State = Split
	case different >= 1 || blind > 0:
		v.State = Partial
	default:
		v.State = Expired
	}

	switch {
	case len(v.Tallies) == 0:
		v.Expiry = kthLargest(unknownExpiries, 1)
	case v.State == Held && v.Holders > 0:
		v.Expiry = v.Tallies[0].Loss
	default:
		v.Expiry = v.Tallies[0].Expiry
	}
	b.tokenVotes = v.Tallies
	return v
}

// quorumSharesToken reports whether a quorum stores the same token although the library writes a different one per
// node. That is always so for a single node, and on several nodes it cannot be a coincidence.
func quorumSharesToken(answers []Observation, quorum int) bool {
	found := false
	for _, o := range answers {
		if o.Reply != Separate {
			continue
		}
		o.holds(func(h Hold) {
			n := countFunc(answers, func(other Observation) bool {
				return other.Reply == Separate && other.has(h.Token)
			})
			found = found || n >= quorum
		})
	}
	return found
}

// maxPossibleVotes is the largest number of nodes with a known vote that may store any one token,
// counting truncated values.
func (v *Verdict) maxPossibleVotes(answers []Observation) int {
	most := 0
	for _, t := range v.Tallies {
		n := len(t.Nodes)
		for i, o := range answers {
			if o.Reply == Stores && o.Cut && !slices.Contains(t.Nodes, i) {
				n++
			}
		}
		most = max(most, n)
	}
	return most
}

// prefer moves a holder to the front, so that the one shown first stays the same as others come and go.
func (v *Verdict) prefer(token string) {
	at := slices.IndexFunc(v.Tallies[:v.Holders], func(t Tally) bool { return t.Token == token })
	if at <= 0 {
		return
	}
	first := v.Tallies[at]
	copy(v.Tallies[1:at+1], v.Tallies[:at])
	v.Tallies[0] = first
	v.Agree = len(first.Nodes)
	v.Expiry = first.Loss
}

// count adds a node's vote for a token. of is the number of nodes. node is -1 for a copy that is not a vote.
func (b *verdictBuffers) count(v *Verdict, node, of int, h Hold) {
	at := slices.IndexFunc(v.Tallies, func(t Tally) bool { return t.Token == h.Token })
	if at < 0 {
		at = len(v.Tallies)
		from := len(b.nodes)
		b.nodes = slices.Grow(b.nodes, of)[:from+of]
		v.Tallies = append(v.Tallies, Tally{Token: h.Token, Nodes: b.nodes[from : from : from+of], Expiry: h.Expiry})
	}
	t := &v.Tallies[at]
	t.Expiry = evidence.Later(t.Expiry, h.Expiry)
	if node >= 0 && !slices.Contains(t.Nodes, node) {
		t.Nodes = append(t.Nodes, node)
	}
}

func (v *Verdict) loss(answers []Observation, t *Tally, quorum int) evidence.Expiry {
	var few [fewNodes]evidence.Expiry
	copies := few[:0]
	for _, n := range t.Nodes {
		var end evidence.Expiry
		answers[n].holds(func(h Hold) {
			if h.Token == t.Token {
				end = evidence.Later(end, h.Expiry)
			}
		})
		copies = append(copies, end)
	}
	return kthLargest(copies, quorum)
}

// kthLargest returns the k-th latest expiry, counting from 1: the time after which fewer than k copies
// remain. See [evidence.Expiry.Before] for the order. It is the zero Expiry if there are fewer than k.
func kthLargest(copies []evidence.Expiry, k int) evidence.Expiry {
	if k < 1 || k > len(copies) {
		return evidence.Expiry{}
	}
	var few [fewNodes]evidence.Expiry
	sorted := append(few[:0], copies...)
	slices.SortFunc(sorted, evidence.LastFirst)
	return sorted[k-1]
}

// decide is [Judge], taking the lock's history into account.
func (c *Case) decide() {
	c.countPerNodeTokens()
	c.verdict = c.buffers.decide(c.answers, c.Quorum)
	c.verdict.prefer(c.track.tracked.token)
	c.discountRecoveredCopies()
	c.discountDigests()
	c.trackQuorums()
	c.discountLeftovers()
	c.markOutlivedCopies()
	c.countHiddenCopies()
	unknownSinceGone := c.track.gone && c.verdict.State == Unknown
	if unknownSinceGone && !c.ballots.anyHolds() && c.awaitedUntil().IsZero() {
		// The lock was seen to be gone before the nodes became unreachable, and no client is known to have tried since.
		c.verdict.State = Expired
	}
}

func countFunc[T any](all []T, meets func(T) bool) (n int) {
	for i := range all {
		if meets(all[i]) {
			n++
		}
	}
	return n
}

// Majority is the smallest majority of this many votes.
func Majority(votes int) int { return votes/2 + 1 }
