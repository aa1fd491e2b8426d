package lockcore

import (
	"slices"
	"sync"
	"time"
)

// event is a reply or a handover from one node.
type event struct {
	node   int
	pushed bool // a handover that the node published, not a reply
	sent   time.Time
	vote   vote
}

// mailbox buffers events until the goroutine of Acquire reads them. Posting never
// blocks, because the goroutines that post serve all callers.
type mailbox struct {
	mu     sync.Mutex
	events []event
	signal chan struct{}
	// quorum is how many grants must arrive before the reader is woken: fewer decide
	// nothing. Any other event, and any read, sets it to 0.
	quorum int
	holder *Lock // set once the attempt has won, and Acquire has stopped reading
}

// post buffers an event. It returns the lock that the event is too late for, or nil.
func (m *mailbox) post(e event) (holder *Lock) {
	m.mu.Lock()
	m.events = append(m.events, e)
	if e.pushed || e.vote.err != nil || e.vote.verdict != granted {
		m.quorum = 0
	}
	few := len(m.events) < m.quorum
	holder = m.holder
	m.mu.Unlock()

	if !few && holder == nil {
		m.wake()
	}
	return holder
}

// setHolder returns the unread events, for which post has not returned the holder. They stay in the mailbox.
func (m *mailbox) setHolder(k *Lock) []event {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.holder = k
	return m.events
}

func (m *mailbox) wake() {
	select {
	case m.signal <- struct{}{}:
	default:
	}
}

func (m *mailbox) wakeForEach() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.quorum = 0
}

// take empties the mailbox. Its previous result may be passed as a buffer.
func (m *mailbox) take(buffer []event) []event {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.quorum = 0
	events := m.events
	if buffer == nil {
		// What is left has room for the nodes that the quorum did not need.
		buffer = events[len(events):]
		events = slices.Clip(events)
	}
	m.events = buffer[:0]
	return events
}

// listen has handovers to this token posted to the mailbox.
func (a *attempt) listen() {
	a.locker.handovers.register(a, func(node int, fence int64) {
		a.box.post(event{node: node, pushed: true, vote: vote{verdict: granted, fence: fence}})
	})
}
