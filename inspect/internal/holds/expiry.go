package holds

import (
	"math"
	"time"
)

// A job that outlasts its TTL looks the same as a key that is meant to expire. The rules of this file tell
// them apart by the other holds of the group.

const (
	// usualEndingRatio is the factor by which the usual ending must outnumber the other.
	usualEndingRatio = 9
	// minConstantReleases is how many releases show that keys with a constant value are meant to be released.
	minConstantReleases = 5
	// minTTLsWatched is for how long such keys must have been watched. Releases come sooner than expiries,
	// so every group seems to release at first.
	minTTLsWatched = 3
)

// ExpiryIsAlarm reports whether a hold that expired was meant to be released or renewed. The group,
// which may be nil, includes that hold.
func (g *Group) ExpiryIsAlarm(h Hold) bool {
	switch {
	case g.ExpiryIsRefuted(h), h.WasShortened(g):
		return false
	case h.Renewed:
		return true
	case g == nil || h.Enqueued:
		return false
	}
	if h.Constant && g.Awaited { // it is no flag, so most of its holds are released
		return g.Released >= minConstantReleases
	}
	if h.Constant { // the keys of a busy group expire together by chance, so each expiry counts
		releases := g.Released >= minConstantReleases && g.Released >= usualEndingRatio*(g.Expired-g.Late-1)
		return releases && g.Watched > minTTLsWatched*h.TTL && !g.endsAtRandom(h.TTL)
	}

	givenUp := g.Released + g.Late
	nearlyAllExpire := g.abandoned()-1 >= usualEndingRatio*max(1, givenUp)
	return (givenUp > 0 || g.Upkeep) && !nearlyAllExpire
}

// ExpiryIsRefuted reports whether later evidence withdraws an alarm about an expiry. More expiries alone do not.
func (g *Group) ExpiryIsRefuted(h Hold) bool {
	isDueToFailover := h.Failover == CutOff && h.LateRelease.IsZero()
	if h.Ending != Expired || isDueToFailover || h.EndsHang {
		return true
	}
	return h.Constant && !h.Renewed && g.IsFlag()
}

// ExpiryIsRefuted is [Group.ExpiryIsRefuted] with all that the log has on the hold and its group.
func (l *Log) ExpiryIsRefuted(key string, h Hold) bool {
	history := l.History(key)
	i := Match(history, h)
	if i >= 0 {
		h = history[i]
	}
	return l.Group(key).ExpiryIsRefuted(h)
}

// MayAlwaysOverrun reports whether a hold expired in a group that was never seen to release or renew. A key
// that is meant to expire looks like that, and so does a job whose late releases were not seen. g may be nil.
func (g *Group) MayAlwaysOverrun(h Hold) bool {
	neverGivenUp := g != nil && g.Released+g.Late == 0 && !g.Upkeep
	return h.Ending == Expired && !h.Renewed && neverGivenUp
}

// UsualLockTTL is the TTL of a key's group if its keys are acquired and released as locks are, or zero.
func (l *Log) UsualLockTTL(key string) time.Duration { return usualLockTTL(l.Group(key)) }

func usualLockTTL(g *Group) time.Duration {
	if !g.HasHistory() || g.IsFlag() {
		return 0
	}
	return g.TTL
}

// ExpiresByDesign reports whether the statistics show that the group's keys are meant to expire. tried says
// that clients keep trying to acquire the key in question: clearing a dead holder would then do harm.
func (g *Group) ExpiresByDesign(tried bool) bool {
	if g == nil {
		return false
	}
	// Polling misses short holds, and so sees only the crashes of a fast job. That counts as one release.
	need := usualEndingRatio * (g.Released + g.Late + 1)
	if tried {
		need *= 2
	}
	return g.abandoned() > need
}

// abandoned counts the expiries that no late release followed. Simultaneous ones count once, since a
// single dead worker may have held many locks.
func (g *Group) abandoned() int64 { return max(0, g.Expired-g.Late-g.Simultaneous) }

// endsAtRandom reports whether hold times vary so widely that some reach the TTL by chance, as with a flag
// that any client clears: 99% are deleted, and the rest expire harmlessly. Such times are roughly
// exponential, with a standard deviation near their mean; those of a job are not.
func (g *Group) endsAtRandom(ttl time.Duration) bool {
	// The TTL cuts off the long times and polling misses the short ones, which leaves about 0.6 of the mean.
	// The first twenty holds give that only to within 0.1.
	const minDeviation = 0.45
	const maxMeansInTTL = 10
	var sum, squares float64
	for _, d := range g.Recent {
		sum += d.Seconds()
		squares += d.Seconds() * d.Seconds()
	}
	n := float64(max(1, len(g.Recent)))
	mean := sum / n
	deviation := math.Sqrt(max(0, squares/n-mean*mean))
	return deviation > minDeviation*mean && ttl.Seconds() < maxMeansInTTL*mean
}

// WasShortened reports whether a hold that expired had been released by shortening its TTL, as ShedLock does
// for a minimum hold time. Either it ended well before the TTL that it was seen with, or its library does
// that and only a TTL below that of the group's other holds was seen.
func (h Hold) WasShortened(g *Group) bool {
	wellBelow := func(a, b time.Duration) bool { return a < b && !sameTTL(a, b) }
	if h.Ending != Expired || h.Renewed {
		return false
	}
	endedEarly := h.StartSeen && wellBelow(h.duration(), h.TTL)
	fullTTLUnseen := h.TTL == 0 || g != nil && wellBelow(h.TTL, g.LongestTTL)
	return endedEarly || h.Lingers && fullTTLUnseen
}
