package record

import (
	"time"

	"dlock/inspect"
)

// This file builds each lock's list of holds for a recording's [Summary].

// lockSum accumulates a LockSummary. Holds are shared with the waits that they caused, since a
// forced release is reported after the hold has ended.
type lockSum struct {
	LockSummary
	holds   []*Hold
	longest *Hold
	waits   []*queue
	stuck   []*stuckHold
}

func (l *lockSum) summary() LockSummary {
	out := l.LockSummary
	for _, h := range l.holds {
		out.Holds = append(out.Holds, *h)
		out.Longest = *l.longest
	}
	return out
}

func (m *summing) of(key string) *lockSum {
	l, ok := m.locks[key]
	if !ok {
		l = &lockSum{LockSummary: LockSummary{Key: key}}
		m.locks[key] = l
	}
	return l
}

func holderToken(l *inspect.Lock) string {
	o, _ := l.Holder()
	return o.Token
}

// maxInitialFrames limits the search for locks that were already held, in case no snapshot is
// complete, as when a node is down from the start.
const maxInitialFrames = 30

// heldBefore finds the locks that were held before dlock first read them. They have no event. With many
// keys the first snapshot is incomplete, and a trace or a wider search may find a lock at any time.
func (m *summing) heldBefore(f *Frame) {
	open := func(l *inspect.Lock) { m.openWithoutEvent(l, f.At) }
	if m.early >= maxInitialFrames {
		f.where(m.foundLate, open)
		return
	}
	f.Locks(open)
	m.early++
	if f.state.complete || m.early == maxInitialFrames {
		m.early = maxInitialFrames
		m.dropCarried()
	}
}

// foundLate reports whether a lock has a hold that the summary lacks. A snapshot may still show a hold after
// the event of its force-release.
func (m *summing) foundLate(l *inspect.Lock) bool {
	if l.State != inspect.Held || m.open[l.ID.Key] != nil {
		return false
	}
	known := m.locks[l.ID.Key]
	if known == nil || len(known.holds) == 0 {
		return true
	}
	last := known.holds[len(known.holds)-1]
	return last.Ended == inspect.Gap || last.Token != holderToken(l)
}

// openWithoutEvent begins or resumes the hold that a lock has at a time.
func (m *summing) openWithoutEvent(l *inspect.Lock, at time.Time) {
	key := l.ID.Key
	o, ok := l.Holder()
	if !ok || !o.Holds || l.Hot() {
		return
	}
	if m.open[key] != nil || m.resume(key, o.Token, o.Since) {
		return
	}
	h := &Hold{Owner: o.Name, Token: o.Token, From: l.HeldSince, Before: l.HeldIsMinimum}
	if h.From.IsZero() {
		h.From = at
		h.Before = true
	}
	// A new run may take a token's timestamp for the acquisition, although the previous run saw
	// another holder at that time.
	if old := m.of(key).holds; len(old) > 0 && !l.Shared {
		if last := old[len(old)-1]; h.From.Before(last.To) && last.To.Before(at) {
			h.From = at
			h.Before = true
		}
	}
	m.open[key] = h
}

// resume reports whether the hold from before a discontinuity goes on with this token, and ends
// the hold if not. since is when the token says it was taken, if it does.
func (m *summing) resume(key, token string, since time.Time) bool {
	h := m.carried[key]
	if h == nil {
		return false
	}
	if h.Token != token || since.After(h.To.Add(maxClockSkew)) {
		m.drop(key, h)
		return false
	}
	delete(m.carried, key)
	m.open[key] = h
	return true
}

// drop ends a hold that was not seen again after a discontinuity.
func (m *summing) drop(key string, h *Hold) {
	delete(m.carried, key)
	h.Ended = inspect.Gap
	m.attributeToRelease(key, h, h.To, m.out.To)
	m.add(key, h)
}

func (m *summing) dropCarried() {
	for key, h := range m.carried {
		m.drop(key, h)
	}
}

// taken begins the hold of an event's token.
func (m *summing) taken(e *inspect.Event) {
	if m.resume(e.Key, e.Token, time.Time{}) {
		return
	}
	var how inspect.EventKind
	if e.Kind == inspect.HandedOver {
		how = e.Kind
		if !e.Forgotten() { // a lost lock was free before its next holder acquired it
			m.of(e.Key).HandOvers++
		}
	}
	m.close(e, how)
	if !e.Hot() {
		m.open[e.Key] = &Hold{Owner: e.Owner, Token: e.Token, From: e.At, Before: e.Late()}
	}
}

// close ends the hold of an event's lock, if it was held.
func (m *summing) close(e *inspect.Event, how inspect.EventKind) {
	h, ok := m.open[e.Key]
	if !ok {
		return
	}
	delete(m.open, e.Key)
	if e.Forgotten() {
		l := m.of(e.Key)
		l.LossUnconfirmed = e.Why().Has(inspect.CauseUnconfirmed) && (l.LossUnconfirmed || !l.Forgotten)
		l.Forgotten = true
		l.FailedOver = e.Why().Has(inspect.CauseFailover)
	}

	h.To = e.At
	h.Ended = how
	h.Text = e.Text
	h.Reason = e.Reason
	h.Late = e.Late()
	// It may have ended between two polls, but not before the last poll of another run.
	to := h.From.Add(e.Held.Value)
	hasExactLength := e.Held.Known && !h.Before
	if hasExactLength && to.Before(h.To) && !m.brokenSince(h.From) {
		h.To = to
	}
	m.attributeToRelease(e.Key, h, e.Earliest().Add(-m.course.pause), e.At)
	m.add(e.Key, h)
}

func (m *summing) brokenSince(at time.Time) bool {
	all := m.out.Breaks
	return len(all) > 0 && all[len(all)-1].To.After(at)
}

func (m *summing) add(key string, h *Hold) {
	l := m.of(key)
	l.linkNextHold(h)
	l.Count++
	l.Total += h.For()
	l.Longer = l.Longer || h.Longer()
	l.Shorter = l.Shorter || h.Late
	if l.Count == 1 || h.likelyDuration() > l.longest.likelyDuration() {
		l.longest = h
	}
	l.holds = append(l.holds[max(0, len(l.holds)+1-holdsKept):], h)
	m.saw(key, h.Token)
}
