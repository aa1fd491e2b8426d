package demo

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// Vote is what a node says about a lock.
type Vote int

// The votes.
const (
	VoteUnknown Vote = iota // the node did not answer in time
	VoteMissing             // the node is dead, hangs or is cut off
	VoteFree                // the node stores nothing
	VoteHolder              // the node stores the holder's token
	VoteOther               // the node stores another token
)

// Hold is the state of a lock on the nodes.
type Hold struct {
	// Holder has a quorum of the votes, or a lock whose TTL has not expired; "" if there is none.
	Holder string
	// Until is when the lease ends unless it is renewed, zero for a key without expiry.
	Until time.Time
	// Votes are by the names of [Status.Voters], and empty in a mode with a service.
	Votes map[string]Vote
}

// Voters are the nodes on which the present mode keeps its locks.
func (s Status) Voters() []lab.Status {
	switch s.Mode.Base() {
	case Redlock, Fenced:
		return s.Nodes
	case Naive, Single:
		return s.Nodes[:min(1, len(s.Nodes))]
	case Replica:
		return slices.DeleteFunc(slices.Clone(s.Pair), func(n lab.Status) bool { return n.Name != s.Primary })
	default:
		return s.Members
	}
}

// LockURLs are the servers on which the present mode keeps its locks, as far as the demo has
// started them. For any other mode they are [Demo.URLs].
func (d *Demo) LockURLs() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch m := d.mode.Base(); {
	case m == Naive || m == Single:
		return d.URLs()[:1]
	case m == Replica:
		return []string{d.pair.primary().URL()}
	case d.services[m] != nil && d.services[m].lab != nil:
		return []string{d.services[m].lab.URL()}
	}
	return d.URLs()
}

// Reaches reports whether workers get answers from a node.
func (s Status) Reaches(n lab.Status) bool {
	isCut := func(f ActiveFault) bool { return f.Name == "cut" && f.Target == n.Name }
	return n.State == lab.Up && !slices.ContainsFunc(s.Faults, isCut)
}

// lookTimeout is how long Look waits for a node. It is short because the screen waits for Look.
const lookTimeout = 250 * time.Millisecond

// Look is Status with Holds, for which it asks the nodes. It waits a quarter of a
// second at most, and not at all for a node that is known not to answer.
func (d *Demo) Look(ctx context.Context) Status {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()

	before := d.Status()
	if info, _ := before.Mode.Info(); info.Service != "" {
		if r := d.presentRound(); r != nil && r.started.Equal(before.Since) {
			before.Holds = r.holds()
		}
		return before
	}

	voters := before.Voters()
	read := d.readVoters(ctx, before, voters)
	s := d.Status()
	if len(voters) == 0 || !s.Since.Equal(before.Since) {
		return s
	}

	s.Holds = make(map[string]Hold, len(before.Locks))
	for i, name := range before.Locks {
		copies := make(map[string]lockCopy, len(voters))
		for j, n := range voters {
			copies[n.Name] = read[j][i]
		}
		s.Holds[name] = holdOf(copies, d.checker.leased(name))
	}
	return s
}

// readVoters reads the locks of a status on all voters at once. The result is by voter, then by lock.
func (d *Demo) readVoters(ctx context.Context, before Status, voters []lab.Status) [][]lockCopy {
	servers := d.lockServers()
	read := make([][]lockCopy, len(voters))
	var wg sync.WaitGroup
	for i, n := range voters {
		j := slices.IndexFunc(servers, func(s *node.Node) bool { return s.Name() == n.Name })
		if j >= 0 && before.Reaches(n) {
			wg.Go(func() { read[i] = readCopies(ctx, servers[j], before.Locks) })
		} else {
			read[i] = slices.Repeat([]lockCopy{{vote: VoteMissing}}, len(before.Locks))
		}
	}
	wg.Wait()
	return read
}

// lockCopy is what one node stores of a lock.
type lockCopy struct {
	vote  Vote // VoteOther for any token: only all copies together tell the holder
	owner string
	until time.Time
}

func readCopies(ctx context.Context, n *node.Node, locks []string) []lockCopy {
	pipe := n.Client().Pipeline()
	values := make([]*redis.StringCmd, len(locks))
	lives := make([]*redis.DurationCmd, len(locks))
	for i, name := range locks {
		key := lockcore.Key(lockcore.DefaultPrefix, name)
		values[i] = pipe.Get(ctx, key)
		lives[i] = pipe.PTTL(ctx, key)
	}
	asked := time.Now()
	_, _ = pipe.Exec(ctx) // each command has its own error

	copies := make([]lockCopy, len(locks))
	for i := range copies {
		const noKey, noExpiry = -2, -1
		c := &copies[i]
		value := values[i].Val()
		switch left := lives[i].Val(); {
		case left == 0: // no answer
		case value == "" || left == noKey:
			c.vote = VoteFree
		default:
			c.vote = VoteOther
			c.owner = value
			if token, ok := lockcore.ParseToken(value); ok {
				c.owner = token.Owner
			}
			if left != noExpiry {
				c.until = asked.Add(left)
			}
		}
	}
	return copies
}

// holdOf counts the votes. Without a quorum it falls back on leased: a lock stays valid for its
// TTL even if the nodes that granted it have died.
func holdOf(copies map[string]lockCopy, leased Hold) Hold {
	ends := make(map[string][]time.Time)
	for _, c := range copies {
		if c.vote == VoteOther {
			ends[c.owner] = append(ends[c.owner], c.until)
		}
	}

	h := leased
	quorum := len(copies)/2 + 1
	for owner, until := range ends {
		if len(until) >= quorum {
			slices.SortFunc(until, time.Time.Compare)
			h = Hold{Holder: owner, Until: until[len(until)-quorum]}
		}
	}

	h.Votes = make(map[string]Vote, len(copies))
	for name, c := range copies {
		if c.vote == VoteOther && c.owner == h.Holder {
			c.vote = VoteHolder
		}
		h.Votes[name] = c.vote
	}
	return h
}

// leased is the worker in the critical section whose lock expires last, if any lock is still valid.
func (c *checker) leased(resource string) (h Hold) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	for s := range c.within[resource] {
		if s.left != nil && s.valid() && now.Add(s.left()).After(h.Until) {
			h = Hold{Holder: s.Worker, Until: now.Add(s.left())}
		}
	}
	return h
}
