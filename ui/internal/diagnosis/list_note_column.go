package diagnosis

import (
	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// These are the texts of the NOTE column for suspects and other holds, in dlock why and in the live view.
const (
	NoteNoTTL        text.Safe = "no TTL"
	NoteLeader       text.Safe = "leader?"
	NoteStatedLeader text.Safe = "leader"
	noteAgeUnknown   text.Safe = "age unknown"
	noteAgeEstimated text.Safe = "age estimated"
	noteWithinLimit  text.Safe = "within its limit"
	noteNotRenewed   text.Safe = "not renewed"
	noteTwoHolders   text.Safe = "two holders?"
	noteFewNodes     text.Safe = "too few nodes"
	noteStarvation   text.Safe = "starvation?"
	noteReserved     text.Safe = "queue stalled"
	noteExpired      text.Safe = "a hold expired"
	noteTakenOver    text.Safe = "taken over"
	noteStuck        text.Safe = "may be stuck"
	noteWaiters      text.Safe = "clients wait"
	noteHeld         text.Safe = "still held"
	noteRenewed      text.Safe = "renewed"
	noteChanges      text.Safe = "value changes; may be busy"
)

// Note says in a few words why a lock is a suspect. It is "" for any other lock.
func (c Case) Note() text.Safe {
	neverExpires := c.Lock.IsCertain() && c.Lock.OnRedis() && c.Lock.Expiry.Never
	switch {
	case c.Suspicion == NoSuspicion:
		return ""
	case c.ClientsLackQuorum():
		return noteFewNodes
	case c.mayOverlap(), c.skipped.hasDifferentNodes():
		return noteTwoHolders
	case c.hasReservation():
		return noteReserved
	case c.SoleWinner != "":
		return noteStarvation
	case c.Standing == inspect.Lapsed:
		return noteNotRenewed
	case c.Standing == inspect.AgeUnknown && c.Suspicion != Unusual:
		return c.ageNote()
	case c.Standing == inspect.WithinLimit && c.Suspicion == Young:
		return noteWithinLimit
	// A client has overwritten an earlier hold. This case precedes "no TTL", since a lock that clients acquire with
	// GETSET has no TTL by design: its value is the time after which another client may take it over.
	case c.losesHolds() && c.TakenOver:
		return noteTakenOver
	case c.LacksTTL, neverExpires:
		return NoteNoTTL
	case c.losesHolds():
		return noteExpired
	case c.Suspicion == Unusual, c.OutlastsSimilar:
		return noteStuck
	case c.Conclusion == inspect.SeemsLeader:
		return NoteLeader
	case !c.isQuiet():
		return noteWaiters
	case !c.Lock.IsCertain():
		return words.PossibleLock
	}
	return noteHeld
}

// ageNote is the note on a hold that may be older than its stated limit.
func (c Case) ageNote() text.Safe {
	if !c.Age.IsEstimate() {
		return noteAgeUnknown
	}
	return noteAgeEstimated
}
