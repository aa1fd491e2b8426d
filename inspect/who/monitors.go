package who

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"dlock/inspect/store"
	"dlock/lockcore/node"
)

const (
	// listingWait is how long a stream waits for the listing of another node. One that arrives later still moves the trace.
	listingWait = 300 * time.Millisecond
	// Two processes can start at once, each having seen no monitor. So the nodes are listed again after recheckDelay, in
	// time for the end of the first sample. What is found within raceTime of a start may be such a process.
	recheckDelay, raceTime = sampleTime * 3 / 4, 2 * sampleTime
)

// monitors knows from CLIENT LIST on which nodes of a Redlock other clients run MONITOR. It does between processes what
// [turn] does within one. A node that cannot be listed counts as having none. It is safe for concurrent use.
//
// The [census] lists all clients, which is slow on a server with very many. So a stream that starts lists only the
// subscribers, which include the samples of every dlock.
type monitors struct {
	nodes   []*node.Node // empty except on a Redlock
	running sync.WaitGroup

	mu      sync.Mutex
	of      []nodeMonitors // by node
	started time.Time      // of the session's last stream
}

// nodeMonitors is what the last listings of a node have shown.
type nodeMonitors struct {
	asked time.Time
	// samplers identifies the connections of dlock's samples, in order. This process may have had so many of its own.
	samplers []string
	own      int
	// hasPlain reports any other monitor, as of the last listing of all clients.
	hasPlain bool

	all, subscribers listingState
	// latest is closed when the latest request has ended, which was sent at sent.
	latest <-chan struct{}
	sent   time.Time
	isSlow bool
}

// listingState paces one kind of listing, as in [server.listClients].
type listingState struct {
	next time.Time // zero before the first
	// isRejected prevents another attempt, which would only add to the ACL log.
	isRejected bool
}

func (n *nodeMonitors) hasOthers() bool { return n.hasPlain || len(n.samplers) > n.own }

func (n *nodeMonitors) state(ofAll bool) *listingState {
	if ofAll {
		return &n.all
	}
	return &n.subscribers
}

// clientList is one CLIENT LIST. Its other fields may be read once done is closed.
type clientList struct {
	done     chan struct{}
	text     string
	err      error
	received time.Time
}

func newMonitors(nodes []*node.Node) *monitors {
	if len(nodes) < 2 || len(nodes) > maxVoters {
		return new(monitors)
	}
	return &monitors{nodes: nodes, of: make([]nodeMonitors, len(nodes))}
}

// parseMonitors returns the connections of dlock's samples, by what any process sees of them, and whether there is
// another monitor.
func parseMonitors(text string) (samplers []string, hasPlain bool) {
	for line := range strings.Lines(text) {
		_, rest, _ := strings.Cut(line, " flags=")
		flags, _, _ := strings.Cut(rest, " ")
		switch {
		case !strings.Contains(flags, "O"):
		case strings.Contains(flags, "P"):
			idAndAddress, _, _ := strings.Cut(line, " fd=")
			samplers = append(samplers, strings.Clone(idAndAddress))
		default:
			hasPlain = true
		}
	}
	slices.Sort(samplers)
	return samplers, hasPlain
}

// expect precedes a listing of a node, and returns the function that takes its result.
func (m *monitors) expect(voter int, ofAll bool) func(text string, err error) {
	if voter >= len(m.nodes) || m.nodes[voter].Topology() == node.Cluster {
		return func(string, error) {}
	}
	addr := m.nodes[voter].Addr()
	turn := turnOf(m.nodes)
	asked := time.Now()
	ownBefore := turn.samplesOn(addr, asked)
	return func(text string, err error) {
		own := max(ownBefore, turn.samplesOn(addr, time.Now()))
		samplers, hasPlain := parseMonitors(text)

		m.mu.Lock()
		defer m.mu.Unlock()
		n := &m.of[voter]
		kind := node.Classify(err)
		n.state(ofAll).isRejected = kind == node.Forbidden || kind == node.Refused
		pause := time.Duration(strings.Count(text, "\n")) * time.Millisecond
		if err != nil { // a list that has timed out may be very long
			pause = 10 * time.Since(asked)
		}
		n.state(ofAll).next = asked.Add(pause)
		if ofAll {
			n.hasPlain = hasPlain
		}
		if !asked.Before(n.asked) {
			n.asked = asked
			n.samplers = samplers
			n.own = own
		}
	}
}

// request starts a listing, unless the node rejects those. The caller holds mu.
func (m *monitors) request(ctx context.Context, voter int, ofAll bool) *clientList {
	n := &m.of[voter]
	if n.all.isRejected || n.state(ofAll).isRejected || m.nodes[voter].Topology() == node.Cluster {
		return nil
	}
	command := []any{"client", "list"}
	if !ofAll {
		command = append(command, "type", "pubsub")
	}
	list := &clientList{done: make(chan struct{})}
	sent := time.Now()
	n.latest = list.done
	n.sent = sent
	note := m.expect(voter, ofAll)
	m.running.Go(func() {
		defer close(list.done)
		list.text, list.err = m.nodes[voter].Client().Do(ctx, command...).Text()
		list.received = store.Now()
		note(list.text, list.err)

		m.mu.Lock()
		defer m.mu.Unlock()
		n.isSlow = time.Since(sent) > listingWait
	})
	return list
}

// listAll starts to list all clients of each node. It returns nil for the nodes that it leaves out.
func (m *monitors) listAll(ctx context.Context, down nodeSet) []*clientList {
	m.mu.Lock()
	defer m.mu.Unlock()
	lists := make([]*clientList, len(m.nodes))
	for i := range m.nodes {
		if !down.has(i) {
			lists[i] = m.request(ctx, i, true)
		}
	}
	return lists
}

// refresh starts to list the monitors of each node, and returns the function that waits for those that reply promptly.
func (m *monitors) refresh(ctx context.Context, down nodeSet) (wait func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	deadlines := make(map[<-chan struct{}]time.Time)
	for i := range m.of {
		n := &m.of[i]
		if down.has(i) {
			continue
		}
		// No other listing shows that a plain monitor has ended.
		ofAll := n.all.next.IsZero() || n.hasPlain && time.Now().After(n.all.next)
		if !isOpen(n.latest) && time.Now().After(n.state(ofAll).next) {
			m.request(ctx, i, ofAll)
		}
		if isOpen(n.latest) && !n.isSlow {
			deadlines[n.latest] = n.sent.Add(listingWait)
		}
	}
	return func() {
		for done, deadline := range deadlines {
			select {
			case <-done:
			case <-time.After(time.Until(deadline)):
			}
		}
	}
}

// isOpen is false for a nil channel.
func isOpen(done <-chan struct{}) bool {
	select {
	case <-done:
		return false
	default:
		return done != nil
	}
}

// recheck follows the start of a stream, whose end closes ended.
func (m *monitors) recheck(ctx context.Context, down nodeSet, ended <-chan struct{}) {
	if len(m.nodes) == 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.started = time.Now()
	m.running.Go(func() {
		select {
		case <-ended:
		case <-time.After(recheckDelay):
			m.refresh(ctx, down)
		}
	})
}

// allowed returns the nodes that may be sampled, and those on which other clients run MONITOR.
func (m *monitors) allowed(down nodeSet) (allowed, monitored nodeSet) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range m.of {
		if m.of[i].hasOthers() && !down.has(i) {
			monitored |= only(i)
		}
	}
	if monitored == 0 {
		return ^nodeSet(0), 0
	}
	for i := range m.of {
		if !monitored.has(i) && m.winsRace(&m.of[i], monitored) {
			return only(i), 0
		}
	}
	return monitored, monitored
}

// winsRace reports whether this process keeps its node, and those that have started with it are to join it. They see
// the same connections, and would otherwise swap nodes for ever.
func (m *monitors) winsRace(own *nodeMonitors, monitored nodeSet) bool {
	if len(own.samplers) == 0 {
		return false
	}
	for i := range m.of {
		other := &m.of[i]
		if !monitored.has(i) {
			continue
		}
		sinceStart := other.asked.Sub(m.started)
		mayBeRace := !other.hasPlain && sinceStart >= 0 && sinceStart < raceTime
		if !mayBeRace || other.samplers[0] < own.samplers[0] {
			return false
		}
	}
	return true
}

// allows reports whether a node may be sampled. Any may if there are too many to be listed.
func (m *monitors) allows(voter int, down nodeSet) bool {
	allowed, _ := m.allowed(down)
	return len(m.nodes) == 0 || allowed.has(voter)
}

// allowedOf returns those of some wanted nodes that may be sampled, and notes the others for the report.
func (s *Session) allowedOf(wanted nodeSet) nodeSet {
	allowed, monitored := s.monitors.allowed(s.downNodes())
	skipped := wanted &^ allowed &^ s.downNodes()
	if skipped != 0 && monitored != 0 {
		s.skipped |= skipped
		s.joined |= monitored
	}
	return wanted & allowed
}

// joinMonitor moves the trace to a node on which another client runs MONITOR, or keeps it there.
func (s *Session) joinMonitor() {
	if len(s.monitors.nodes) == 0 {
		return
	}
	t := &s.tour
	allowed, _ := s.monitors.allowed(s.downNodes())
	isAllowed := s.allowedOf(only(s.voters.sampled)) != 0
	switch {
	case isAllowed && t.isVisiting && !allowed.has(t.home):
		s.settleAt(s.voters.sampled)
	case isAllowed:
	case t.isOn && allowed.has(t.home):
		s.arriveAt(t.home)
	default:
		s.settleAt(allowed.first())
	}
}

// explainJoined adds to the failure of a round why no other node has taken over.
func (s *Session) explainJoined(err error) error {
	_, monitored := s.monitors.allowed(s.downNodes())
	if monitored == 0 || monitored.size() == len(s.nodes) {
		return err
	}
	return fmt.Errorf("%w; another client runs MONITOR there, so no further node is sampled", err)
}

// addSkipped adds to a report the nodes that were never sampled because of another client's MONITOR.
func (s *Session) addSkipped(r *Report) {
	unsampled := s.skipped
	for _, srv := range s.servers {
		if srv.Samples > 0 {
			unsampled &^= only(srv.voter)
		}
	}
	unsampled &^= s.joined
	for i, n := range s.monitors.nodes {
		if unsampled.has(i) {
			r.Skipped = append(r.Skipped, n.Name())
		}
		if s.joined.has(i) {
			r.Monitored = append(r.Monitored, n.Name())
		}
	}
	for i := range r.Reach.Nodes {
		if unsampled.has(i) {
			reason := "skipped while another client ran MONITOR on " + strings.Join(r.Monitored, " and ")
			r.Reach.Nodes[i].Unchecked = true
			r.Reach.Nodes[i].Err = &Refusal{Cause: Risky, Reason: reason}
		}
	}
}
