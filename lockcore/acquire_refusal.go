package lockcore

import "time"

// roundSummary describes a round that ended without a quorum.
type roundSummary struct {
	silent        []NodeError // nodes that did not reply or may not vote
	uninitialized []int       // nodes without a marker
	due           int         // nodes whose quarantine only awaits admission
	refused       int         // nodes that another client has
	granted       int
	older         bool          // one of those clients asked earlier, has a quorum, or uses another library
	foreign       bool          // one of them uses another library
	holder        string        // the value that it has stored
	ahead         int64         // waiters before this one
	left          time.Duration // the longest TTL of their entries, or -1
	queued        int           // nodes that will hand the lock over
}

// summarize evaluates the ballots. A node that has not replied yet counts as silent only
// if timedOut is set.
func (a *attempt) summarize(now time.Time, timedOut bool) roundSummary {
	s := roundSummary{granted: len(a.counting(now)), left: -1}
	for i := range a.ballots {
		b := &a.ballots[i]
		name := a.locker.voters[i].Name()
		if b.granted || b.asked.IsZero() {
			continue
		}
		switch {
		case b.slow && b.vote.verdict != uninitialized:
			s.silent = append(s.silent, NodeError{name, errNodeTimeout})
			continue
		case b.inFlight && !b.answered:
			if timedOut {
				s.silent = append(s.silent, NodeError{name, errNodeTimeout})
			}
			continue
		case b.vote.err != nil:
			s.silent = append(s.silent, NodeError{name, b.vote.err})
			continue
		}

		switch b.vote.verdict {
		case uninitialized:
			s.uninitialized = append(s.uninitialized, i)
			s.silent = append(s.silent, NodeError{name, a.locker.voters[i].unmarkedError()})
		case quarantined:
			s.silent = append(s.silent, NodeError{name, a.locker.quarantineError(i, b.vote.left)})
			if b.vote.left <= admissionDue {
				s.due++
			}
		default:
			a.addRefusal(&s, b)
		}
	}
	return s
}

func (a *attempt) addRefusal(s *roundSummary, b *ballot) {
	s.refused++
	s.left = max(s.left, b.vote.left)
	if s.refused == 1 {
		s.ahead = b.vote.ahead
	}
	s.ahead = min(s.ahead, b.vote.ahead)
	if b.queued && !b.vote.unqueued {
		s.queued++
	}

	t, ours := ParseToken(b.vote.found)
	if !ours {
		s.foreign = true
		s.holder = b.vote.found
	}

	// Coarse clocks give equal tickets; a queue orders those by token.
	queuedFirst := t.Ticket < a.token.Ticket || t.Ticket == a.token.Ticket && b.vote.found < a.entry.token
	// A holder may have the younger ticket, and must get the node that this attempt has.
	holdsLock := s.granted > 0 && b.vote.found != a.entry.token && a.refusedFor(b.vote.found) >= a.locker.quorum
	goesFirst := !ours || queuedFirst || holdsLock
	s.older = s.older || goesFirst
}

// refusedFor counts the nodes that have refused in this round because of a value.
func (a *attempt) refusedFor(value string) int {
	n := 0
	for i := range a.ballots {
		b := &a.ballots[i]
		if b.answered && b.isRefused() && b.vote.found == value {
			n++
		}
	}
	return n
}

// refusal is the error of a round: no quorum if too few nodes can vote, and otherwise the value that most nodes show.
func (a *attempt) refusal(s roundSummary) error {
	l := a.locker
	if len(s.silent) > len(l.voters)-l.quorum {
		return &NoQuorumError{
			Resource: a.resource,
			Need:     l.quorum,
			Reached:  s.granted + s.refused,
			Of:       len(l.voters),
			Nodes:    s.silent,
		}
	}
	return a.notAcquired(s)
}

// notAcquired names the value that most nodes show, and its longest TTL.
func (a *attempt) notAcquired(s roundSummary) *NotAcquiredError {
	l := a.locker
	taken := &NotAcquiredError{Resource: a.resource, Votes: s.granted, Need: l.quorum, Of: len(l.voters)}
	votes := make(map[string]int)
	for i := range a.ballots {
		b := &a.ballots[i]
		if !b.answered || !b.isRefused() || a.isNextAfterGap(b) {
			continue
		}
		votes[b.vote.found]++
		if taken.Holder == "" || votes[b.vote.found] > votes[taken.Holder] {
			taken.Holder = b.vote.found
			taken.Type = b.vote.kind
		}
	}

	for i := range a.ballots {
		b := &a.ballots[i]
		if !b.isRefused() || b.vote.found != taken.Holder {
			continue
		}
		if b.vote.left < 0 || taken.Remaining < 0 {
			taken.Remaining = -1
		} else {
			taken.Remaining = max(taken.Remaining, b.vote.left)
		}
	}

	t, ok := ParseToken(taken.Holder)
	if ok {
		taken.Owner = t.Owner
	}
	return taken
}

// reached counts the nodes that have granted, or have replied in this round.
func (a *attempt) reached() int {
	n := 0
	for i := range a.ballots {
		b := &a.ballots[i]
		if b.granted || b.answered && b.vote.err == nil {
			n++
		}
	}
	return n
}
