package lockcore

import "time"

// How long a waiter skips the nodes that the holder lacks, see skipGranted.
const (
	// shortSkip leaves a new holder the time to put its entry back.
	shortSkip = 2 * fillAfter
	// longSkipPolls is the number of polls in a long skip: some seconds in all.
	longSkipPolls = 8
)

// skipState says which nodes a waiter skips and for how long. An attempt that yields
// passes it to the next one.
type skipState struct {
	skipped  []bool    // per node, nil for none: not queried while another client has a quorum
	askAgain time.Time // the end of a short skip; zero for a long one
	backOff  bool      // no holder has had all nodes since the last skip, so the next is long
}

func (s *skipState) skips(i int) bool { return s.skipped != nil && s.skipped[i] }

// skipGranted makes the next attempt skip the nodes that granted in this one. A holder that
// lost one node for longer than its TTL keeps the others. Each waiter would take the
// free node, find the holder on the rest, release it, and so lose its place in every
// queue. A free node is of no use while another client has a quorum.
//
// The first skip is short, because a new holder puts its entry back soon. A waiter that
// still skipped the node at the next release would be granted the lock without it, and
// the node would go to the other waiters, who would skip it in turn. That still happens if
// holds are shorter than shortSkip, or if a slow link or many waiters delay the put-back.
func (a *attempt) skipGranted() {
	w := &a.queue
	w.askAgain = time.Time{}
	if !w.backOff {
		w.askAgain = a.cfg.now().Add(shortSkip)
		w.backOff = true
	}
	if w.skipped == nil {
		w.skipped = make([]bool, len(a.ballots))
	}
	for i := range a.ballots {
		w.skipped[i] = w.skipped[i] || a.ballots[i].granted
	}
}

// updateSkip shortens the present or the next skip after a round that was refused.
func (a *attempt) updateSkip(s roundSummary) {
	w := &a.queue
	if w.skipped == nil && s.granted == 0 && a.refusedByOne(s) {
		w.backOff = false
	}
	if w.behind && s.ahead == 0 && w.askAgain.IsZero() {
		// The queue has moved, so there is a new holder, and the next grant is ours.
		w.askAgain = a.cfg.now().Add(shortSkip)
	}
	w.behind = s.ahead > 0
}

// shortSkipLeft is what is left of a short skip, or -1 if there is none.
func (a *attempt) shortSkipLeft() time.Duration {
	w := &a.queue
	if w.skipped == nil || w.askAgain.IsZero() {
		return -1
	}
	return max(0, w.askAgain.Sub(a.cfg.now()))
}

// refusedByOne reports whether all nodes that refused in this round have the same holder.
func (a *attempt) refusedByOne(s roundSummary) bool {
	for i := range a.ballots {
		b := &a.ballots[i]
		if b.answered && b.vote.err == nil && b.vote.verdict == refused {
			return a.refusedFor(b.vote.found) == s.refused
		}
	}
	return false
}
