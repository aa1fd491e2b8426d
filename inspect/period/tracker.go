// Package period follows problems and outages from their start to their end, so that the exporter, watch and the
// report agree on when each began and ended. Package judge decides what is true of one snapshot.
// Its Go API is for dlock itself, and may change in any release.
//
//   - tracker.go has the [Tracker] and the [Period].
//   - problem.go follows the problems of locks, through changes of their status and through outages.
//   - outage.go follows the nodes and the quorum.
package period

import "time"

// Tracker follows the snapshots of one deployment. The zero value has seen none. It is for one goroutine.
type Tracker struct {
	problems map[problemID]*Problem
	// polls counts the calls of [Tracker.FollowProblems].
	polls int

	outages map[outageID]*Outage
	// nodesSeenAt is the time of the last snapshot that [Tracker.FollowNodes] has taken.
	nodesSeenAt time.Time
}

// Period lasts from the first snapshot that shows something to the first that does not.
type Period struct {
	From time.Time
	// To is zero while it lasts.
	To time.Time
}

// Duration is for a period that has ended.
func (p Period) Duration() time.Duration { return p.To.Sub(p.From) }
