package inspect

import (
	"time"

	"dlock/inspect/internal/holds"
	"dlock/inspect/judge"
	"dlock/inspect/trace"
)

// The functions for callers that add a trace to a [HoldLog], or present its holds.

// SameHold returns the index of the hold that h is another observation of, or -1.
func SameHold(all []trace.Hold, h trace.Hold) int { return holds.Match(all, h) }

// The arguments and the result of [MergeHolds].
type (
	PolledHolds = holds.Polling
	PolledHold  = holds.Sighting
	MergedHold  = holds.Merger
)

// MergeHolds returns a lock's traced holds as polling corrects and completes them, and those that only
// polling has seen.
func MergeHolds(traced []trace.Hold, polled PolledHolds) []MergedHold {
	return holds.Merge(traced, polled)
}

// WithRunning returns the latest holds of a lock with the one that it has now.
func WithRunning(history []trace.Hold, l *Lock) []trace.Hold { return judge.WithRunning(history, l) }

// StuckInCapture judges the running holds of a log that only a trace has written, see [judge.StuckInCapture].
func StuckInCapture(log *HoldLog, now time.Time) []*Lock { return judge.StuckInCapture(log, now) }

// StuckStatuses lists the statuses of a lock that keeps work from running, the most harmful first.
func StuckStatuses() []StatusName { return judge.StuckStatuses() }
