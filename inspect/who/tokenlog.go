package who

import (
	"maps"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/trace"
	"dlock/lockcore/node"
)

const (
	// A log keeps the evidence of tokenMemory, and of that at most maxTokens attempts for each node.
	tokenMemory, maxTokens = time.Minute, 10_000
	// skew is how much earlier or later than on one node a client's command may seem to arrive on another.
	skew = 400 * time.Millisecond
)

// tokenLog has the recent evidence of which nodes of a Redlock its clients reach: the attempts in each node's samples,
// the tokens that reads have found, and each node's clients. Its times are by this process's clock. It is safe for
// concurrent use, but samples must be added one at a time.
type tokenLog struct {
	mu    sync.Mutex
	nodes []*nodeTokens // empty except on a Redlock
	// isLock selects the keys that are locks by their names.
	isLock func(key string) bool
	stored map[keyToken]*storedToken
}

type keyToken struct {
	key   string
	token uint64
}

// storedToken is what the reads have shown of a token.
type storedToken struct {
	// on has the nodes that have ever stored it, and free those that had no such key at each read.
	on, free    nodeSet
	first, last time.Time
}

type nodeTokens struct {
	name     string
	reader   *trace.TokenReader
	attempts []*attempt // the oldest first
	samples  []period   // likewise
	// tracedFor is the sampled time, of which the log has dropped the first part.
	tracedFor, forgotten time.Duration
	// active has the time of each peer's last command. It is nil until the node's clients were listed.
	active  map[peer]time.Time
	lasting map[string]peer // of the last listing
}

type period struct{ from, until time.Time }

// party is one host's clients of a group of locks.
type party struct{ group, host string }

// attempt is a token that a node has received.
type attempt struct {
	party
	keyToken
	voter int
	addr  string
	at    time.Time
	// tracedFor is the node's sampled time until then.
	tracedFor time.Duration
	// released is zero unless the node has granted the token, and its client has removed it.
	released time.Time
	// listed has the nodes whose clients were listed after that, or else after the attempt, while its
	// connection, that of peer, was still open.
	listed nodeSet
	peer   peer
	// idle is the longest time for which a listing has since shown that peer sent nothing to the node.
	idle time.Duration
}

func (a *attempt) wasGranted() bool { return !a.released.IsZero() }

func (t *tokenLog) reset(nodes []*node.Node, r Request) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.isLock = r.filter()
	t.stored = make(map[keyToken]*storedToken)
	t.nodes = nil
	for _, n := range nodes {
		t.nodes = append(t.nodes, &nodeTokens{name: n.Name(), reader: trace.NewTokenReader(n.DB(), r.follows())})
	}
}

// addSample takes the output of a node's sample.
func (t *tokenLog) addSample(voter int, m *sample) {
	uses := t.nodes[voter].reader.Read(m.text())
	// The first line of a sample is its own WAIT, which relates the server's clock to ours.
	for i := range uses {
		uses[i].At = m.observed.Add(uses[i].At.Sub(m.first))
	}
	t.addUses(voter, period{m.observed, m.observed.Add(m.length())}, uses)
}

func (t *tokenLog) addUses(voter int, sampled period, uses []trace.TokenUse) {
	t.mu.Lock()
	defer t.mu.Unlock()
	n := t.nodes[voter]
	unreleased := make(map[keyToken]*attempt)
	for _, a := range n.attempts {
		if !a.wasGranted() {
			unreleased[a.keyToken] = a
		}
	}
	for _, u := range uses {
		id := keyToken{u.Key, u.Token}
		if !u.Releases {
			a := &attempt{party: party{dialect.GroupOf(u.Key), u.Host}, keyToken: id, voter: voter, addr: u.Addr, at: u.At}
			a.tracedFor = n.tracedFor + u.At.Sub(sampled.from)
			n.attempts = append(n.attempts, a)
			unreleased[id] = a
		} else if unreleased[id] != nil && t.isOnLock(u) {
			unreleased[id].released = u.At
			unreleased[id].listed = 0
			delete(unreleased, id)
		}
	}
	n.samples = append(n.samples, sampled)
	n.tracedFor += sampled.until.Sub(sampled.from)
	t.forget(sampled.until.Add(-tokenMemory))
}

// isOnLock leaves out the idempotency keys and cache entries that one of the servers may have too.
func (t *tokenLog) isOnLock(u trace.TokenUse) bool {
	return t.isLock(u.Key) || u.Checked && !dialect.NamedLikeData(u.Key)
}

func (t *tokenLog) forget(before time.Time) {
	maps.DeleteFunc(t.stored, func(_ keyToken, s *storedToken) bool { return s.last.Before(before) })
	for _, n := range t.nodes {
		for len(n.samples) > 0 && n.samples[0].until.Before(before) {
			n.forgotten += n.samples[0].until.Sub(n.samples[0].from)
			n.samples = n.samples[1:]
		}
		n.attempts = slices.Delete(n.attempts, 0, max(0, len(n.attempts)-maxTokens))
		n.attempts = slices.DeleteFunc(n.attempts, func(a *attempt) bool { return a.at.Before(before) })
		maps.DeleteFunc(n.active, func(_ peer, at time.Time) bool { return at.Before(before.Add(-tokenMemory)) })
	}
}

// addStored takes locks as they were read. Only the first count, so that a poll stays cheap: the session reads those in use.
func (t *tokenLog) addStored(locks []*inspect.Lock, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.nodes) == 0 {
		return
	}
	for _, l := range locks[:min(len(locks), maxLocks)] {
		free := nodesWith(l, inspect.AnswerFree)
		for i, c := range l.Copies {
			isStored := c.Answer == inspect.AnswerHeld || c.Answer == inspect.AnswerOther
			if isStored && c.HasToken {
				t.markStored(keyToken{l.ID.Key, trace.TokenID(c.Token)}, i, free, at)
			}
		}
	}
}

func (t *tokenLog) markStored(id keyToken, voter int, free nodeSet, at time.Time) {
	if t.stored[id] == nil && len(t.stored) < maxTokens {
		t.stored[id] = &storedToken{free: free, first: at}
	}
	s := t.stored[id]
	if s != nil {
		s.on |= only(voter)
		s.free &= free
		s.last = at
	}
}

func nodesWith(l *inspect.Lock, answers ...inspect.Answer) (nodes nodeSet) {
	for i, c := range l.Copies {
		if slices.Contains(answers, c.Answer) {
			nodes |= only(i)
		}
	}
	return nodes
}

// addCensus takes each node's clients, or nil, as they were listed after a time.
func (t *tokenLog) addCensus(began time.Time, listings []*listing) {
	t.mu.Lock()
	defer t.mu.Unlock()
	var listed nodeSet
	for i, l := range listings {
		if l != nil {
			listed |= only(i)
		}
	}
	for i, n := range t.nodes {
		if !listed.has(i) {
			continue
		}
		if n.active == nil {
			n.active = make(map[peer]time.Time)
		}
		n.lasting = listings[i].lasting
		for p, at := range listings[i].active {
			keepLatest(n.active, p, at)
		}
		for _, a := range n.attempts {
			p, isOpen := n.lasting[a.addr]
			if isOpen { // CLIENT LIST can count a second too many
				a.idle = max(a.idle, began.Sub(listings[i].active[p])-time.Second)
			}
			if isOpen && began.Sub(a.at) > skew && began.After(a.released) {
				a.listed |= listed
				a.peer = p
			}
		}
	}
}

// tracedDuring is for how long the node was sampled in a period.
func (n *nodeTokens) tracedDuring(p period) (traced time.Duration) {
	for _, m := range n.samples {
		if m.from.After(p.from) && m.until.Before(p.until) {
			traced += m.until.Sub(m.from)
		}
	}
	return traced
}

// hasBeenActive reports whether a peer may have sent a command since a time. CLIENT LIST counts whole seconds.
func (n *nodeTokens) hasBeenActive(p peer, since time.Time) bool {
	const rounding = 2 * time.Second
	return n.active[p].After(since.Add(-rounding))
}

func (n *nodeTokens) lists(p peer) bool { return !n.active[p].IsZero() }
