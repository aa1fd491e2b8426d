package words

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/text"
)

// Condition is the one word that sums a lock up: its state, or the worst of its flags.
type Condition struct {
	// Word is the state or the flag in capitals, and Means what that tells of a lock.
	Word, Means text.Safe
	// One of State and Flag is set.
	State inspect.State
	Flag  inspect.Flag
}

// Conditions are all conditions, the worst first.
var Conditions = [...]Condition{
	{State: inspect.Split, Word: "SPLIT", Means: "several tokens, no majority"},
	{Flag: inspect.NoExpiry, Word: "NO-EXPIRY", Means: "stays until somebody deletes it"},
	{Flag: inspect.Stuck, Word: "STUCK", Means: "held longer than it should be"},
	{State: inspect.Partial, Word: "PARTIAL", Means: "a minority's leftover"},
	{State: inspect.Unknown, Word: "UNKNOWN", Means: "silent nodes could decide"},
	{Flag: inspect.Expiring, Word: "EXPIRING", Means: "nearly over and not renewed"},
	{Flag: inspect.Leftover, Word: "LEFTOVER", Means: "held, an old copy beside it"},
	{Flag: inspect.Degraded, Word: "DEGRADED", Means: "held, with no vote to spare"},
	{State: inspect.Held, Word: "HELD", Means: "a majority stores one token"},
	{Flag: inspect.Perhaps, Word: Perhaps, Means: "may be a lock, may be data"},
	{State: inspect.Expired, Word: "EXPIRED", Means: "just gone"},
}

// ConditionOf is the place in [Conditions] of a lock's state, or, of a lock that is
// held or will never end, of the worst that is to be said about the lock.
func ConditionOf(l *inspect.Lock) int {
	if l.State != inspect.Expired && !l.Sure() {
		return slices.IndexFunc(Conditions[:], func(c Condition) bool { return c.Flag == inspect.Perhaps })
	}
	flagged := len(l.Flags) > 0 && (l.State == inspect.Held || l.State == inspect.Partial && l.Has(inspect.NoExpiry))
	for i := range Conditions {
		if c := &Conditions[i]; c.Flag == "" && c.State == l.State || flagged && l.Has(c.Flag) {
			return i
		}
	}
	return len(Conditions) - 1
}

// Words for what is listed and is no lock that is there.
const (
	NoLock text.Safe = "NO-LOCK" // a key that belongs beside a lock
	Lost   text.Safe = "LOST"    // gone with a server's restart
)

// Words for a key that is no sure lock. They take the place of its state.
const (
	Perhaps text.Safe = "PERHAPS"
	Data    text.Safe = "DATA"
)

// Headline is the word of a lock's condition, or how the lock ended if it is gone.
func Headline(s *inspect.Snapshot, l *inspect.Lock) text.Safe {
	if l.Companion != nil {
		return NoLock
	}
	if l.State == inspect.Expired {
		switch kind, end := LastEnd(s, l); {
		case end != nil && end.Forgotten():
			return Lost
		case kind == inspect.Released:
			return "RELEASED"
		case kind == inspect.Operator:
			return "FORCED"
		}
	} else if l.Has(inspect.Data) {
		return Data
	}
	return Conditions[ConditionOf(l)].Word
}
