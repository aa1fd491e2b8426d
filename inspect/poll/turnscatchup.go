package poll

import (
	"context"
	"slices"
	"time"

	"dlock/inspect/store"
)

// backlog is what a member is still to be asked about.
//
// A node that comes back among very many locks is up with its first answers.
// About all it may have told before it is asked in pieces, each a job of its own,
// so that one answer that is lost does not lose the others. Until its piece has
// come, what it told of a lock before it was away does not count.
type backlog struct {
	owed []*knownKey // whose turn came while the node was busy
	// behind is set from when there were too many of those, or the node was away,
	// until it was asked about everything; owed is then what is left of that.
	behind bool
}

func (t *turns) putsOff(m *member, keys int) bool { return m.backlog.behind && keys >= everyLook }

// idle asks the nodes that are behind about the next piece.
func (t *turns) idle(ctx context.Context) {
	for _, m := range t.members {
		if m.backlog.behind && !m.busy && m.failures == 0 && len(m.backlog.owed) > 0 {
			t.launch(ctx, m, job{rest: m.piece(), extra: true})
		}
	}
}

// askedAfresh reports whether a node is to be asked about everything from the
// beginning: it was away, is another server, or has missed too much.
func (m *member) askedAfresh() bool {
	return m.failures > 0 || m.launched.IsZero() || m.backlog.behind && len(m.backlog.owed) == 0
}

// piece takes from what a node owes as much as is asked about at once.
func (m *member) piece() []*knownKey {
	n := min(everyLook, len(m.backlog.owed))
	piece := slices.Clone(m.backlog.owed[:n])
	if m.backlog.owed = m.backlog.owed[n:]; len(m.backlog.owed) == 0 {
		m.backlog.owed = nil
	}
	return piece
}

// reported takes in that a node has answered: for the first time since it was
// away, or about the last piece. The mutex is held.
func (t *turns) reported(m *member, r *store.Report) {
	t.noteWritten(m, r.Written)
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
	m.backlog.behind, m.back = false, time.Time{}
}

// owe notes whose turn came while a node was busy. A node that is down is asked
// about everything when it is back, and one that is behind is about to be.
func (m *member) owe(keys []*knownKey) {
	switch {
	case m.backlog.behind || m.failures > 0:
	case len(m.backlog.owed)+len(keys) > everyLook:
		m.backlog.owed, m.backlog.behind = nil, true
	default:
		m.backlog.owed = append(m.backlog.owed, keys...)
	}
}
