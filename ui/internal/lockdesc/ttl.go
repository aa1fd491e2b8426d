package lockdesc

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Expiry is how a hold ends if its holder does nothing.
type Expiry uint8

// The kinds of expiry.
const (
	ExpiryUnknown Expiry = iota
	Expires
	NeverExpires
	EndsWithSession
	HasEnded
)

// TTL is for how long a hold lasts unless it is renewed.
type TTL struct {
	Expiry Expiry
	// Left is the remaining time of a lock that expires, and AtMost says that it is an upper bound.
	Left   time.Duration
	AtMost bool
	// Unverified says that the holder may have renewed it on nodes that dlock cannot read.
	Unverified bool
}

// TTLOf returns the TTL of a lock's first owner.
func TTLOf(l *inspect.Lock, now time.Time) TTL {
	end, atMost := l.LeaseEnd()
	hasCompanionKey := l.Companion != nil && end.IsKnown()
	switch {
	case l.State == inspect.Expired && !hasCompanionKey:
		return TTL{Expiry: HasEnded}
	case l.Habits.Session:
		return TTL{Expiry: EndsWithSession}
	}
	t := TTLUntil(end, now)
	if t.Expiry == Expires {
		t.AtMost = atMost
		t.Unverified = l.State == inspect.Unknown
	}
	return t
}

// TTLUntil returns the TTL of one expiry, such as that of an owner or of a node's copy.
func TTLUntil(end inspect.Expiry, now time.Time) TTL {
	left, known := end.Remaining(now)
	switch {
	case end.Never:
		return TTL{Expiry: NeverExpires}
	case !known:
		return TTL{}
	}
	return TTL{Expiry: Expires, Left: left}
}

// Applies is false for a lock that is free, or ends with its session.
func (t TTL) Applies() bool { return t.Expiry != HasEnded && t.Expiry != EndsWithSession }

// Cell is the TTL for a table.
func (t TTL) Cell(f Format) text.Safe {
	switch {
	case t.Expiry != Expires:
		return [...]text.Safe{ExpiryUnknown: "?", NeverExpires: "none", EndsWithSession: "session", HasEnded: "-"}[t.Expiry]
	case t.Left == 0:
		return "0s" + onlyIf(t.Unverified, "?")
	case t.AtMost && t.Left >= time.Second:
		return f.atMost() + text.Seconds(text.RoundUp(t.Left, time.Second))
	case f.Live:
		return text.Seconds(t.Left)
	}
	return text.Duration(t.Left)
}

// Precise is [TTL.Cell] with tenths of a second, for comparing nodes.
func (t TTL) Precise(f Format) text.Safe {
	switch {
	case t.Expiry != Expires:
		return t.Cell(f)
	case t.Left == 0 && f.Live:
		return "0s?" // only the next read can show a renewal
	}
	return text.Duration(t.Left)
}

// Text follows the word "expires".
func (t TTL) Text() text.Safe {
	switch {
	case t.Expiry == NeverExpires:
		return "never"
	case t.Expiry != Expires:
		return "at an unknown time"
	case t.Left == 0:
		return "now (estimated)"
	}
	return "in " + text.Duration(t.Left)
}
