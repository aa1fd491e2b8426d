package diagnosis

import (
	"slices"
	"strconv"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/mute"
	"dlock/ui/internal/text"
)

// This file words the answer about a key that seems to be a record (application data, not a lock), and that clients
// read. The answer offers no release, which would delete data that is in use.

func (w Writer) isReadRecord(c Case) bool {
	return c.Lock.SeemsRecord() && c.Class() != Problem && w.isOnlyRead(c)
}

// isOnlyRead reports whether clients have accessed a record during a trace that has shown no attempt to acquire it.
func (w Writer) isOnlyRead(c Case) bool {
	l := c.Lock
	if slices.ContainsFunc(w.commandsOn(c), isRead) {
		return true
	}
	// The trace has seen no command on the key. If its idle time is low all the same, the reads of a dlock exporter may
	// have reset it.
	if w.countsCommandsOn(c) && len(w.Run.Commands) == 0 {
		return false
	}
	if w.isLittleTraced() { // the accesses may be attempts that the trace has missed
		return false
	}
	traced := w.Run.Traced
	if l.TraceResult != nil && l.TraceResult.Continuous {
		traced = max(traced, l.TraceResult.For)
	}
	return wasAccessedWithin(l, traced)
}

func wasAccessedWithin(l *inspect.Lock, d time.Duration) bool {
	return l.Idle.Known && l.Idle.Value < d-2*evidence.IdleGrain
}

const readRecordVerdict = "is probably data: clients only read it, and many keys of its group last for over a day"

func (c explainedLock) classifyRecord() Step {
	const doNotDelete = "Do not delete it."
	globs := "[" + text.Clean(strconv.Quote(mute.GlobOf(dialect.GroupOf(c.Lock.ID.Key)))) + "]"
	classify := "To hide such keys, put data = " + globs + " in your profile (see dlock config). " +
		"If they are locks whose waiters only read them, put locks = " + globs + " there, and ask again."
	return Step{
		Kind:       StepFix,
		Advice:     doNotDelete + " " + classify,
		Short:      "Do not delete it; name its group under data or locks in your profile",
		Background: classify,
	}
}
