package judge

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
)

// heldSince is when the subject got the lock, by the best evidence there is.
func (tr *Track) heldSince(now time.Time, interval time.Duration) (since time.Time, minimum bool) {
	if tr.subject.blind {
		// Without the token it may have changed hands at any time.
		return time.Time{}, false
	}
	if tr.granted != 0 {
		return tr.granted.Time(), false
	}
	if tr.absentAt != 0 && time.Duration(tr.firstSeen-tr.absentAt) <= 3*interval {
		return tr.firstSeen.Time(), false
	}
	first := tr.firstSeen
	if tr.atLeast != 0 {
		first = min(first, tr.atLeast)
	}
	if first >= evidence.MomentOf(now) {
		return time.Time{}, false
	}
	return first.Time(), true
}

// rememberAge takes in what idle times and fence companions tell about how
// long the subject has been there.
func (c *Case) rememberAge() {
	tr := c.track
	if tr.subject.blind {
		return
	}
	var few [fewNodes]time.Time
	touched := kthTime(c.ballots.collect(few[:0], tr.subject, func(b *Ballot) time.Time {
		if b.Sample.Touched == nil {
			return time.Time{}
		}
		// Nobody wrote since then, so it was there then. An idle time
		// may be a second too long.
		return b.Sample.TouchedAt().Add(time.Second)
	}), c.Quorum)
	anew := tr.renewals > 0 && tr.firstSeen == tr.lastRenewal // see changeHeld
	if !anew && !touched.IsZero() && touched.Before(c.now) && (tr.atLeast == 0 || evidence.MomentOf(touched) < tr.atLeast) {
		tr.atLeast = evidence.MomentOf(touched)
	}
	if tr.granted != 0 {
		return
	}
	granted := kthTime(c.ballots.collect(few[:0], tr.subject, func(b *Ballot) time.Time {
		at, _ := b.ours(b.Sample.Beside.GrantedAt())
		return at
	}), c.Quorum)
	// A time that lies ahead is a clock that was set or a lie; a few
	// milliseconds are the inaccuracy of the offset.
	if !granted.IsZero() && !granted.After(c.now.Add(time.Second)) {
		tr.granted = evidence.MomentOf(granted)
		if granted.After(c.now) {
			tr.granted = evidence.MomentOf(c.now)
		}
	}
}

// notBefore returns the last moment at which the subject is known not to have
// had a quorum yet, zero when there is none. A copy that may have been there
// all the time counts as one that was.
func (c *Case) notBefore(h holder) time.Time {
	var few [fewNodes]time.Time
	times := c.ballots.collect(few[:0], h, func(b *Ballot) time.Time { return b.Sample.AbsentAt() })
	if c.Quorum < 1 || len(times) < c.Quorum {
		return time.Time{}
	}
	slices.SortFunc(times, time.Time.Compare)
	return times[c.Quorum-1]
}

// kthTime returns the k-th earliest of the times that are known: a moment at
// which k copies were there. It is zero when fewer are known. It changes the
// order of the times.
func kthTime(times []time.Time, k int) time.Time {
	if k < 1 || len(times) < k {
		return time.Time{}
	}
	known := slices.DeleteFunc(times, time.Time.IsZero)
	if len(known) < k {
		return time.Time{}
	}
	slices.SortFunc(known, time.Time.Compare)
	return known[k-1]
}
