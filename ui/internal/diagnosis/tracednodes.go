package diagnosis

import (
	"errors"
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/who"
	"dlock/ui/text"
	"dlock/ui/words"
)

// This file says which nodes of a Redlock were traced, if others could not be.

// TracedNodes names the nodes of a Redlock that were sampled for a fair part of the traced time.
func (r Run) TracedNodes() (names []string) {
	for _, n := range r.Reach.Nodes {
		if n.Heard > 0 && n.Heard >= r.Traced/4 {
			names = append(names, n.Name)
		}
	}
	return names
}

// untracedNodes leaves out a node that is down or was only briefly away, unless the others are too few for a quorum.
// It leaves the answer complete, since polling reads those nodes.
func (s *Survey) untracedNodes() Gap {
	traced := s.TracedNodes()
	var untraced []string
	var reason text.Safe
	for i, n := range s.Reach.Nodes {
		refusal, isRefused := errors.AsType[*who.Refusal](n.Err)
		isUp := i < len(s.Target.Nodes) && s.Target.Nodes[i].Up()
		matters := len(traced) < s.Target.Quorum || isRefused && n.Heard == 0
		if !isUp || !matters || slices.Contains(traced, n.Name) {
			continue
		}
		untraced = append(untraced, n.Name)
		if isRefused && reason == "" {
			reason = " (" + words.Name(n.Name) + ": " + words.Prose(refusal.Reason) + ")"
		}
	}
	if len(traced) == 0 || len(untraced) == 0 {
		return Gap{}
	}
	return Gap{What: "which clients reach " + words.Listed(untraced) + ", since only " + words.Listed(traced) +
		words.Verb(len(traced), " was", " were") + " traced" + reason}
}

// lacksProvenQuorum reports whether the lock's traced holds may all have been attempts on a minority of a Redlock.
func (c explainedLock) lacksProvenQuorum() bool {
	traced := len(c.Run.TracedNodes())
	mayBeMinority := traced > 0 && traced < c.Snapshot.Target.Quorum || c.skipped != nil
	if !mayBeMinority || c.Lock.State == inspect.Held || c.Run.Reach.OnQuorum[c.Lock.ID.Key] {
		return false
	}
	return !c.hasEvent(inspect.Taken) && !c.hasEvent(inspect.HandedOver) && !c.hasEvent(inspect.Renewed)
}

// unprovenVerdict follows the key.
func (c explainedLock) unprovenVerdict() text.Safe {
	nodes := c.Run.TracedNodes()
	if c.skipped != nil {
		nodes = c.skipped.Skips[0].Reached
	}
	return "is acquired and released on " + words.Listed(nodes) + ", but was not seen on a quorum of nodes"
}
