package who

import (
	"slices"
	"sync"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/trace"
	"dlock/lockcore/node"
)

const (
	// A log keeps the tokens of tokenMemory, and of those at most maxTokens for each node.
	tokenMemory, maxTokens = time.Minute, 30_000
	// skew is how much earlier or later than on one node a client's command may seem to arrive on another.
	skew = 400 * time.Millisecond
)

// tokenLog has the tokens that each node of a Redlock has recently received, and when it was sampled. Its times are
// by this process's clock. It is safe for concurrent use, but each node's samples must be added one at a time.
type tokenLog struct {
	mu    sync.Mutex
	nodes []*nodeTokens
	// isLock selects the keys that are locks by their names.
	isLock func(key string) bool
}

type nodeTokens struct {
	name    string
	reader  *trace.TokenReader
	samples []tokenSample
	// commands are those on the key [Request.Counted].
	commands []trace.CommandCount
	clients  map[string]Client // by address; nil if unknown
	heard    time.Duration
	err      error // why the last attempt to sample has failed
}

type tokenSample struct {
	trace.Tokens
	// since is when the samples without a gap began, and until is the end of this one.
	since, until time.Time
}

func (t *tokenLog) reset(nodes []*node.Node, r Request) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.isLock = r.filter()
	t.nodes = nil
	for _, n := range nodes {
		t.nodes = append(t.nodes, &nodeTokens{name: n.Name(), reader: trace.NewTokenReader(n.DB(), r.follows(), r.Counted)})
	}
}

// add takes a server's sample. continued says that no command was missed since its last.
func (t *tokenLog) add(srv *server, m *sample, continued bool) {
	n := t.nodes[srv.voter]
	found := n.reader.Read(m.text())
	// The first line of a sample is its own WAIT, which relates the server's clock to ours.
	for i := range found.Uses {
		found.Uses[i].At = m.observed.Add(found.Uses[i].At.Sub(m.first))
	}
	commands := n.reader.Commands()

	t.mu.Lock()
	defer t.mu.Unlock()
	n.commands = commands
	n.clients = srv.clients
	n.err = nil
	n.add(tokenSample{found, m.observed, m.observed.Add(m.length())}, continued)
}

func (n *nodeTokens) add(m tokenSample, continued bool) {
	n.heard += m.until.Sub(m.since)
	last := len(n.samples) - 1
	if continued && last >= 0 && m.since.Sub(n.samples[last].until) < sampleTime {
		m.since = n.samples[last].since
	}
	n.samples = append(n.samples, m)

	size := 0
	for i, old := range slices.Backward(n.samples) {
		size += len(old.Sent)
		isNewest := i == len(n.samples)-1
		if !isNewest && (size > maxTokens || m.until.Sub(old.until) > tokenMemory) {
			n.forgetUntil(old.until, i+1)
			return
		}
	}
}

// forgetUntil drops the first samples. The time that they covered then proves nothing.
func (n *nodeTokens) forgetUntil(end time.Time, count int) {
	n.samples = slices.Delete(n.samples, 0, count)
	for i := range n.samples {
		if n.samples[i].since.Before(end) {
			n.samples[i].since = end
		}
	}
}

// covers reports whether the node's samples would have shown a command that another node has received in a period.
func (n *nodeTokens) covers(from, to time.Time) bool {
	return slices.ContainsFunc(n.samples, func(m tokenSample) bool {
		return from.Sub(m.since) >= skew && m.until.Sub(to) >= skew
	})
}

func (t *tokenLog) noteErr(voter int, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.nodes[voter].err = err
}

func (t *tokenLog) errOf(voter int) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.nodes[voter].err
}

// isOnLock leaves out the idempotency keys and cache entries that one of the servers may have too.
func (t *tokenLog) isOnLock(u trace.TokenUse) bool {
	return t.isLock(u.Key) || u.Checked && !dialect.NamedLikeData(u.Key)
}

// usedWithout finds a lock command after a time whose token a node did not receive, although it was sampled. It returns
// the node that did and the time, which is zero if there is none.
func (t *tokenLog) usedWithout(voter int, after time.Time, counts func(key string) bool) (other int, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	reached := t.reachedNodes()
	for i, n := range t.nodes {
		for _, m := range n.samples {
			for _, u := range m.Uses {
				isMissed := u.At.After(after) && !reached[u.Token].has(voter) && n.err == nil
				if isMissed && counts(u.Key) && t.isOnLock(u) && t.nodes[voter].covers(u.At, u.At) {
					return i, u.At
				}
			}
		}
	}
	return 0, time.Time{}
}

// reachedNodes returns the nodes that have received each token.
func (t *tokenLog) reachedNodes() map[uint64]nodeSet {
	reached := make(map[uint64]nodeSet)
	for i, n := range t.nodes {
		for _, m := range n.samples {
			for _, token := range m.Sent {
				reached[token] |= only(i)
			}
		}
	}
	return reached
}

// mostCommands returns the counted commands of the node that has received the most.
func (t *tokenLog) mostCommands() (most []trace.CommandCount) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, n := range t.nodes {
		if countCommands(n.commands) > countCommands(most) {
			most = n.commands
		}
	}
	return most
}
