package lockcore

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// Marker is the content of a node's marker (see NodeKey and SingleMarkerKey).
type Marker struct {
	// Until is the earliest end of the node's quarantine, by the node's clock; the zero
	// time if the node is not in quarantine. The node votes once a client has admitted it.
	Until time.Time
	// Longest is the longest TTL that the node has recorded. If its server has restarted
	// since the marker was written, the quarantine lasts that long plus 1% from when a client
	// detects the restart.
	Longest time.Duration
	// Run is the run ID of the server that wrote the marker, or "" if it is unknown.
	Run string
	// Witnessed reports that a client has learned all that the quarantine needs from the other
	// nodes. The node then votes from Until on, whether or not they still reply.
	Witnessed bool
}

// ParseMarker parses the value of a node's marker. It reports false for a value
// that the scripts do not write.
func ParseMarker(value string) (Marker, bool) {
	m, _, ok := parseMarker(value)
	return m, ok
}

func parseMarker(value string) (m Marker, state markerState, ok bool) {
	if !IsMarker(value) {
		return Marker{}, markerState{}, false
	}
	words := strings.SplitN(value, " ", 3)
	stored, _ := strconv.ParseInt(words[0], 10, 64)
	longest, _ := strconv.ParseInt(words[1], 10, 64)
	if stored > maxMillis || longest > math.MaxInt64/int64(time.Millisecond) {
		return Marker{}, markerState{}, false
	}

	longest = min(longest, longestTTL.Milliseconds())
	state = decodeMarkerState(stored)
	m = Marker{Longest: time.Duration(longest) * time.Millisecond, Run: words[2]}
	if state.phase != phaseVoting {
		m.Until = time.UnixMilli(quarantineEnd(stored, longest))
		m.Witnessed = words[0][0] == '0'
	}
	return m, state, true
}

// quarantineEnd is in ms by the node's clock, as quarantine in common.lua has it.
func quarantineEnd(since, longest int64) int64 { return since + longest + (longest+99)/100 }

// maxMillis bounds what is taken for a time, so that sums do not overflow.
const maxMillis = int64(1) << 53

// longestTTL is the longest quarantine, about 31 years. A recovery moves a quarantine's start
// back by that much, and that must stay positive.
const longestTTL = 1e12 * time.Millisecond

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
