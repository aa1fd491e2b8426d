package holds

import (
	"math"
	"time"

	"dlock/inspect/timeorder"
)

// This file has the rules for a hold about which the user has made a statement. They replace those that guess from
// its length.

// AnyLength is the limit of a hold that is never overdue.
const AnyLength = time.Duration(math.MaxInt64)

// LeaderGrace is for how long a missing leader is only a suspect. A deploy or an election leaves such a gap.
const LeaderGrace = 5 * time.Minute

// Stated is what the user knows about a hold. The zero value is no statement.
type Stated struct {
	// Limit is the longest normal hold, or [AnyLength].
	Limit time.Duration
	// IsLeader says that its holder always renews it.
	IsLeader bool
}

// Applies reports whether there is a statement.
func (s Stated) Applies() bool { return s.Limit != 0 }

// judgeStated is [Judge] for a hold with a statement. A limit also applies to a hold that expires soon, since one read
// cannot show that a hung holder renews it, and to a lock that has several holders or is in another store.
func (r *Running) judgeStated(g *Group, v *Verdict, now time.Time) {
	if r.Stated.IsLeader {
		v.LapsesAt = r.lapsesAt(r.provenLiveness(v.Holder, now), now)
		v.Lapsed = !v.LapsesAt.IsZero() && !v.LapsesAt.After(now)
	}
	if r.Uncertain {
		return
	}

	if r.needsOperator(v) {
		holder := r.provenLiveness(v.Holder, now)
		v.Stalled = v.reached(r.stalledAt(holder, now), now)
		if v.Lapsed {
			v.Stalled = v.reached(v.LapsesAt.Add(LeaderGrace), now) || v.Stalled
		}
		if v.Lapsed && r.Demand.Any() {
			v.Unrenewed = v.reached(r.unrenewedAt(holder, now), now) && r.Demand.Persistent(now)
		}
		r.dropNextIfExpiring(v)
	}
	if r.Stated.Limit != AnyLength {
		due := r.olderThanAt(r.Stated.Limit, g, v, now)
		v.Overdue = v.reached(due, now)
		if !v.Overdue {
			v.OverdueAt = due
		}
	}
	if v.Stuck() {
		v.Next = time.Time{}
	}
}

// needsOperator reports whether missing renewals can raise an alarm.
func (r *Running) needsOperator(v *Verdict) bool {
	return !r.Shared && !r.Uncertain && (!v.FreesItself || r.Alarmed)
}

// RecallLapse adds to a verdict that a stated leader had stopped renewing by a time, as another process saw.
func (r *Running) RecallLapse(v *Verdict, since, now time.Time) {
	v.Lapsed = true
	v.LapsesAt = timeorder.EarlierKnown(v.LapsesAt, since)
	if r.needsOperator(v) {
		v.Stalled = v.reached(since.Add(LeaderGrace), now) || v.Stalled
	}
}

// lapsesAt is when a leader will have stopped renewing, or zero if it has no TTL. Until a renewal was seen,
// two thirds of the TTL must have passed, however long that is.
func (r *Running) lapsesAt(h Liveness, now time.Time) time.Time {
	if r.NoTTL || r.Expiry.IsZero() {
		return time.Time{}
	}
	missed := h.Due.Add(1)
	if h.Renewal == RenewalOnTime || h.Renewal == RenewalStopped {
		return missed
	}
	ttl := r.Expiry.Sub(now) + h.Quiet
	return timeorder.Later(missed, now.Add(MissedAfter(ttl/3)-h.Quiet))
}
