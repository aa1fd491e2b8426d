package poll

import (
	"context"
	"slices"
	"time"

	"dlock/inspect/store"
)

// backlog has the keys that a member has yet to be queried for.
//
// A node that returns among very many locks is up from its first reply. Its keys are reread in chunks, each
// a job of its own, so that one timeout loses only one chunk. Until a key's chunk is read, the node's
// sample from before the outage does not count.
type backlog struct {
	owed []*knownKey // keys whose turn in the rotation came while the node was busy
	// behind is set after an outage, or when owed has grown too long. All keys must then be reread, and owed has
	// those that remain.
	behind bool
}

func (t *watchScheduler) defers(m *member, keys int) bool {
	return m.backlog.behind && keys >= maxKeysEachPoll
}

// idle starts a job for the next chunk of keys on each free node that still has to reread all keys, as after an outage.
func (t *watchScheduler) idle(ctx context.Context) {
	for _, m := range t.members {
		isReady := !m.busy && m.failures == 0
		if m.backlog.behind && isReady && len(m.backlog.owed) > 0 {
			t.launch(ctx, m, job{rotated: m.nextChunk(), betweenPolls: true})
		}
	}
}

// needsAllKeys reports whether all keys must be reread from a node: it was down, is a new server, or was busy for so
// long that its backlog overflowed.
func (m *member) needsAllKeys() bool {
	missedTooMany := m.backlog.behind && len(m.backlog.owed) == 0
	return m.failures > 0 || m.launched.IsZero() || missedTooMany
}

// nextChunk removes the next chunk from a node's backlog.
func (m *member) nextChunk() []*knownKey {
	n := min(maxKeysEachPoll, len(m.backlog.owed))
	chunk := slices.Clone(m.backlog.owed[:n])
	m.backlog.owed = m.backlog.owed[n:]
	if len(m.backlog.owed) == 0 {
		m.backlog.owed = nil
	}
	return chunk
}

// reported schedules reads of the keys that a reply names as written, and updates the node's backlog. The first reply
// after an outage sets m.back, so that older samples stop counting. The reply for the last chunk of the backlog clears
// m.back. The caller holds t.mu.
func (t *watchScheduler) reported(m *member, r *store.Report) {
	t.scheduleWritten(m, r.Written)
	t.markFoundByWrite(r.Written)
	t.wakeRecords(m, r)
	if m.backlog.behind && len(m.backlog.owed) > 0 {
		if !m.answers() {
			m.back = m.launched
		}
		return
	}
	if !m.back.IsZero() {
		for _, k := range t.known {
			if one, ok := k.sample(t.place(m, k.key)); ok && m.outdated(one) {
				t.mark(k)
			}
		}
	}
	m.backlog.behind = false
	m.back = time.Time{}
}

// addToBacklog adds the keys that a busy node has missed to its backlog. It does nothing if the node has failed or
// backlog.behind is set, since all keys will then be reread from the node anyway.
func (m *member) addToBacklog(keys []*knownKey) {
	switch {
	case m.backlog.behind || m.failures > 0:
	case len(m.backlog.owed)+len(keys) > maxKeysEachPoll:
		m.backlog.owed = nil
		m.backlog.behind = true
	default:
		m.backlog.owed = append(m.backlog.owed, keys...)
	}
}
