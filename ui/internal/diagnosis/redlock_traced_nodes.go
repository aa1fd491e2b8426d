package diagnosis

import (
	"errors"
	"slices"

	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// This file says which nodes of a Redlock were traced, and which were not checked at all.

// TracedNodes names the nodes of a Redlock that were traced. dlock traces them one at a time.
func (r Run) TracedNodes() (names []string) {
	for _, n := range r.Reach.Nodes {
		if n.TracedFor > 0 {
			names = append(names, n.Name)
		}
	}
	return names
}

// UncheckedNodes names the nodes of a Redlock that are up, but for which dlock does not know which clients use them.
func (s *Survey) UncheckedNodes() (names []string) {
	for i, n := range s.Reach.Nodes {
		isUp := i < len(s.Target.Nodes) && s.Target.Nodes[i].Up()
		if n.Unchecked && isUp {
			names = append(names, n.Name)
		}
	}
	return names
}

// untracedNodes is the gap about the nodes of a Redlock that were not traced. It normally sets no Cause, since polling
// still reads the locks on those nodes. It sets one, which makes the answer incomplete, only if another client's
// MONITOR kept the trace on nodes where a held lock is neither stored nor tried, so that its waiters were hidden.
func (s *Survey) untracedNodes() Gap {
	traced := s.TracedNodes()
	if len(s.Monitored) > 0 && slices.ContainsFunc(s.longOrAskedHolds(), s.isOutsideTrace) {
		monitored := words.Listed(s.Monitored)
		return Gap{
			What: "the waiters of a lock that is not stored on " + words.Listed(traced) +
				"; no other node was traced while another client ran MONITOR on " + monitored,
			Cause: "the trace had to stay on a node that clients may not use",
			Step: Step{
				Advice: "Repeat this once MONITOR has ended on " + monitored + ", where CLIENT LIST shows it as flags=O.",
			},
		}
	}
	unchecked := s.UncheckedNodes()
	if len(traced) == 0 || len(unchecked) == 0 {
		return Gap{}
	}
	var reason text.Safe
	for _, n := range s.Reach.Nodes {
		refusal, isRefused := errors.AsType[*who.Refusal](n.Err)
		if isRefused && reason == "" && slices.Contains(unchecked, n.Name) {
			reason = " (" + text.Name(n.Name) + ": " + words.Prose(refusal.Reason) + ")"
		}
	}
	return Gap{What: "which clients reach " + words.Listed(unchecked) + ", since only " + words.Listed(traced) +
		words.Verb(len(traced), " was", " were") + " traced" + reason}
}

// longOrAskedHolds returns the named lock, or else the suspects and the other locks that have stayed held. These are
// the locks for which it matters whether dlock could see their waiters.
func (s *Survey) longOrAskedHolds() []*inspect.Lock {
	if s.Asked != nil {
		return []*inspect.Lock{s.Asked.Lock}
	}
	locks := slices.Clone(s.OtherHolds)
	for _, c := range s.Suspects {
		locks = append(locks, c.Lock)
	}
	return locks
}

// isOutsideTrace reports whether the trace cannot have seen a held lock's clients. While another client runs MONITOR on
// some nodes, dlock traces only those nodes, and this lock is neither stored nor tried on them.
func (r Run) isOutsideTrace(l *inspect.Lock) bool {
	if len(r.Monitored) == 0 || len(r.TracedNodes()) == 0 {
		return false
	}
	sample := r.Samples[l.ID.Key]
	if l.State != inspect.Held || sample.Acquisitions+sample.FailedAttempts > 0 {
		return false
	}
	for i, n := range r.Reach.Nodes {
		isAbsent := i < len(l.Copies) && l.Copies[i].Answer == inspect.AnswerFree
		if n.TracedFor > 0 && !isAbsent {
			return false
		}
	}
	return true
}

// unseenNodes is the gap for a named lock that seems healthy, but that dlock never saw on a quorum of nodes. The gap is
// zero if the answer already gives a reason: the lock's clients skip nodes, or dlock could not check some nodes.
func (s *Survey) unseenNodes(w Writer) Gap {
	if s.Asked == nil || s.Asked.Conclusion != inspect.SeemsHealthy || s.Asked.skipped != nil {
		return Gap{}
	}
	unseen := s.Reach.Unseen[s.Asked.Lock.ID.Key]
	asked := explainedLock{Writer: w, Case: *s.Asked}
	if len(unseen) == 0 || !asked.lacksProvenQuorum() || len(s.UncheckedNodes()) > 0 {
		return Gap{}
	}
	return Gap{What: "whether its clients reach " + words.Listed(unseen) +
		" (nodes are traced in turn, which can miss a healthy lock that is rarely used)"}
}

// lacksProvenQuorum reports whether neither the trace nor polling has seen the lock on a quorum of a Redlock's nodes.
// The acquisitions that the trace saw on single nodes may then all have been parts of failed attempts.
func (c explainedLock) lacksProvenQuorum() bool {
	mayBeMinority := len(c.Run.TracedNodes()) > 0 || c.skipped != nil
	if !mayBeMinority || c.Lock.State == inspect.Held || c.Run.Reach.OnQuorum[c.Lock.ID.Key] {
		return false
	}
	return !c.hasEvent(inspect.Taken) && !c.hasEvent(inspect.HandedOver) && !c.hasEvent(inspect.Renewed)
}

// unprovenVerdict is the verdict on a lock that was not seen on a quorum. In the sentence it follows the lock's key.
func (c explainedLock) unprovenVerdict() text.Safe {
	var where text.Safe
	switch {
	case c.skipped != nil:
		where = " on " + words.Listed(c.skipped.Skips[0].Reached)
	case len(c.Run.TracedNodes()) == 1:
		where = " on " + words.Listed(c.Run.TracedNodes())
	}
	return "is acquired and released" + where + ", but was not seen on a quorum of nodes"
}
