package holds

import (
	"cmp"
	"time"

	"dlock/inspect/timeorder"
)

// Ending is how a hold ended.
type Ending string

// The endings.
const (
	StillHeld Ending = ""
	Released  Ending = "released"
	Expired   Ending = "expired"
	Deleted   Ending = "deleted" // by another client
	Lost      Ending = "lost"    // it vanished before its expiry, as in a flush, eviction or failover
	Unknown   Ending = "unknown"
)

// Hold is one acquisition. What is unknown is zero.
type Hold struct {
	Addr, TokenHash string
	// FirstTokenHash is the token that it was acquired with, if its release stored another for the rest
	// of a minimum hold time.
	FirstTokenHash string
	// Start is when it was first seen, unless StartSeen is set. End is when the key lost the token,
	// and for the ending Unknown the latest time for that.
	Start, End  time.Time
	StartSeen   bool
	Ending      Ending
	DeletedBy   string
	EndInferred bool // no release was seen: the key only vanished before its expiry
	// MayBeEvicted says that the release was inferred while the server was evicting keys, as a full cache always is.
	MayBeEvicted bool
	// Overwritten says that a trace saw a command replace its token, and TakenOver that a waiter sent that command.
	// Its ending is then Unknown.
	Overwritten, TakenOver bool
	// LateRelease is when its client tried to release it after End.
	LateRelease time.Time
	// Failover is what a failover may have to do with its expiry.
	Failover FailoverEffect
	// EndsHang says that it expired after its holder had hung, and was presumably stopped. The log decides that.
	EndsHang bool

	// TTL is the one that its client set. That is a lower bound unless New says that the hold began
	// while the key was watched. Expiry is when the key expires unless it is renewed, and NoTTL says that it does not.
	TTL        time.Duration
	Expiry     time.Time
	New, NoTTL bool
	// Cut is zero unless a trace saw its client replace the TTL by a shorter one.
	Cut Cut
	// Constant says that other holders may store the same value, and Renewed that its holder has extended the TTL.
	Constant, Renewed bool
	// Unproven says that polling has only assumed its start, or that its key was a possible lock. Its duration then
	// counts for alarms, but permits no release.
	Unproven bool
	// Enqueued says that its library acquires when it queues a job, and Lingers that it may keep the
	// key after the work.
	Enqueued, Lingers bool
	// Forced says that an operator released it with dlock.
	Forced     bool
	Connection Connection
	// Refused has the attempts of other clients that failed during the hold.
	Refused Attempts
}

// Cut is a change to a shorter TTL. AtLeast says that From is only what was left of the longer one when it was read.
type Cut struct {
	From, To time.Duration
	AtLeast  bool
}

// Connection is what became of the connection on which a lock was acquired.
type Connection uint8

// The states of that connection. Zero is unknown.
const (
	ReleasedOnSame  Connection = iota + 1 // it also sent the release
	ReleasedOnOther                       // another connection did
	Closed                                // it has closed, and the lock is still held
)

// Attempts summarises failed attempts to acquire a lock.
type Attempts struct {
	Count       int
	First, Last time.Time
	// TTL is the one that they asked for, or zero if that is unknown. Mixed says that they asked for several.
	TTL   time.Duration
	Mixed bool
}

// Add counts one more attempt. ttl is zero if it set none, or if that is unknown.
func (a *Attempts) Add(at time.Time, ttl time.Duration) {
	if a.Count == 0 {
		a.First = at
		a.TTL = ttl
	}
	a.Count++
	a.Last = at
	a.Mixed = a.Mixed || !sameTTL(a.TTL, ttl)
}

// plus adds later attempts.
func (a Attempts) plus(next Attempts) Attempts {
	if a.Count == 0 || next.Count == 0 {
		return cmp.Or(next, a)
	}
	a.Count += next.Count
	a.Last = next.Last
	a.Mixed = a.Mixed || next.Mixed || !sameTTL(a.TTL, next.TTL)
	return a
}

// LastedUntil reports whether clients kept trying until a hold's end. That leaves out the hosts of a cron job, which try at
// one instant, and clients that gave up long before.
func (a Attempts) LastedUntil(end time.Time) bool {
	tried := a.Last.Sub(a.First)
	return tried >= time.Second && end.Sub(a.Last) <= tried
}

// sameTTL allows for a first read that came some time after the TTL was set.
func sameTTL(a, b time.Duration) bool { return (a - b).Abs() <= max(2*time.Second, max(a, b)/50) }

// Ended reports whether it is known how the hold ended.
func (h *Hold) Ended() bool { return h.Ending != StillHeld && h.Ending != Unknown }

// duration is the time from Start to End, and so a lower bound unless the start was seen.
func (h *Hold) duration() time.Duration {
	if h.Start.IsZero() || !h.Ended() {
		return 0
	}
	return max(0, h.End.Sub(h.Start))
}

// PollDelay is how long after a change a poll may see it.
const PollDelay = time.Second

// overlap is for how long two observations ran at the same time, and negative for a pause between them.
// It reports false if they cannot be of one hold.
func overlap(a, b *Hold) (d time.Duration, same bool) {
	from := timeorder.Later(a.Start, b.Start)
	to := cmp.Or(timeorder.EarlierKnown(a.End, b.End), from.Add(PollDelay))
	d = to.Sub(from)
	if follows(a, b) || follows(b, a) {
		return d, false
	}
	if a.TokenHash == "" || b.TokenHash == "" {
		return d, d > 0
	}
	sameToken := a.TokenHash == b.TokenHash || a.FirstTokenHash == b.TokenHash || a.TokenHash == b.FirstTokenHash
	return d, sameToken && d > -PollDelay
}

// follows reports whether a hold with a constant value began well after another, whose end was not seen.
func follows(h, open *Hold) bool {
	beganWellAfter := h.StartSeen && h.Start.Sub(open.Start) > 5*PollDelay
	return h.Constant && open.End.IsZero() && beganWellAfter
}

// Match returns the index of the hold that h is another observation of, or -1.
func Match(all []Hold, h Hold) int {
	best := -1
	var longest time.Duration
	for i := range all {
		if d, same := overlap(&all[i], &h); same && (best < 0 || d > longest) {
			best = i
			longest = d
		}
	}
	return best
}

// Merged completes a traced hold with a polled observation of it. A trace has the exact times, and
// polling what happened between two samples.
func (h Hold) Merged(polled Hold) Hold {
	// The trace has missed a renewal if the token was still stored well after the expiry that it inferred.
	s := Sighting{Hold: polled}
	if h.Ending == Expired && !s.endIsProven(h) && polled.End.Sub(h.End) > 2*PollDelay {
		h.Ending = Unknown
		h.Renewed = true
	}
	return h.completed(polled)
}

func (h Hold) completed(polled Hold) Hold {
	h.Unproven = polled.Unproven && !h.StartSeen && !h.New
	if !h.StartSeen && polled.Start.Before(h.Start) {
		h.Start = polled.Start
		h.StartSeen = polled.StartSeen
	}
	endsWithOverwrite := h.Overwritten && h.Ending == Unknown // polling takes that for a release
	if !h.Ended() && !endsWithOverwrite {
		h.End = polled.End
		h.MayBeEvicted = polled.MayBeEvicted
		h.Ending = polled.Ending
		h.EndInferred = polled.EndInferred
	}
	if h.TokenHash == "" || h.FirstTokenHash != "" && h.FirstTokenHash == polled.TokenHash {
		h.TokenHash = polled.TokenHash
		h.Constant = polled.Constant
	}
	h.TTL = cmp.Or(h.TTL, polled.TTL)
	h.New = h.New || polled.New
	h.Renewed = h.Renewed || polled.Renewed
	h.Enqueued = h.Enqueued || polled.Enqueued
	h.Lingers = h.Lingers || polled.Lingers
	return h
}
