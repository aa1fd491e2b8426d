package lockcore

import "fmt"

// markerPhase says whether a marker lets its node grant locks.
type markerPhase int

const (
	// phaseVoting: the node grants locks.
	phaseVoting markerPhase = iota
	// phaseSuspended: a check-in has found another run of a single server. That grants nothing, and awaits a review.
	phaseSuspended
	// phaseQuarantined: the node grants nothing until the longest TTL has elapsed, and a client has ended the quarantine.
	phaseQuarantined
)

// The first field of a marker is one of these numbers, or else the start of its quarantine.
const (
	storedVoting    = 0
	storedSuspended = 1
)

// markerState is the first field of a marker. The zero value lets the node vote.
type markerState struct {
	phase markerPhase
	// since is the start of phaseQuarantined, in ms by the node's clock. A recovery, or credit for the uptime, moves it back.
	since int64
}

func quarantinedSince(ms int64) markerState { return markerState{phase: phaseQuarantined, since: ms} }

func decodeMarkerState(stored int64) markerState {
	switch stored {
	case storedVoting:
		return markerState{phase: phaseVoting}
	case storedSuspended:
		return markerState{phase: phaseSuspended}
	}
	return quarantinedSince(stored)
}

func (s markerState) encode() int64 {
	switch s.phase {
	case phaseVoting:
		return storedVoting
	case phaseSuspended:
		return storedSuspended
	}
	return s.since
}

// formatMarker is format_marker of script/markerformat.lua. longest is in ms.
func formatMarker(state markerState, longest int64, run string) string {
	return fmt.Sprint(state.encode(), longest, " ", run)
}
