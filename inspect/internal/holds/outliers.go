package holds

import (
	"slices"
	"time"
)

// This file keeps the end of an incident from raising its group's limit. A leak has holds of all ages, and when an
// operator deletes them, each would make the next older one look normal.

const (
	// cleanupWindow is how far apart the endings of one cleanup are.
	cleanupWindow = 3 * time.Second
	// minOutlierRepeats is how often an outlier recurs before it counts as slow work. Two incidents often last
	// about as long, since the same alert leads to their end.
	minOutlierRepeats = 2
)

// cleanup has what it takes to disregard the holds that end together with an outlier, before or after it.
type cleanup struct {
	// lastOutlier is when an outlier was last seen to end.
	lastOutlier time.Time
	before      baseline
}

// baseline is a group's longest hold from before the latest raises.
type baseline struct {
	longest   time.Duration
	longestAt time.Time
	// faded and limit are the results of [Group.FadedLongest] and [limit].
	faded, limit time.Duration
}

// handleOutlier reports whether a released hold may have been stuck, by the limit from before the holds that ended
// together with it. If so, it restores that limit.
func (g *Group) handleOutlier(h *Hold, now time.Time) bool {
	g.updateBaseline(now)
	if !g.isOutlier(h) {
		return false
	}
	if g.countOutlier(h) {
		g.cleanup = cleanup{}
		return false
	}
	g.restoreBaseline()
	g.cleanup.lastOutlier = now
	return true
}

// updateBaseline accepts the longest hold once no outlier can end together with it any more.
func (g *Group) updateBaseline(now time.Time) {
	justRaised := now.Sub(g.LongestAt) < cleanupWindow
	if justRaised && g.cleanup.before.limit > 0 {
		return
	}
	g.cleanup.before = baseline{longest: g.Longest, longestAt: g.LongestAt, faded: g.FadedLongest(now), limit: limit(g, now)}
}

func (g *Group) restoreBaseline() {
	b := g.cleanup.before
	if g.Longest == b.longest {
		return
	}
	g.Longest = b.longest
	g.LongestAt = b.longestAt
	// The recent holds would raise the limit again once the longest has faded.
	g.Recent = slices.DeleteFunc(g.Recent, func(d time.Duration) bool { return d > b.faded && d != b.longest })
}

// countOutlier reports whether enough similar outliers have followed each other to show a slow kind of work.
func (g *Group) countOutlier(h *Hold) (isSlowWork bool) {
	overlapsLast := g.Outlier > 0 && h.Start.Before(g.OutlierAt)
	if overlapsLast {
		return false // if it replaced the last one, slow jobs that overlap would never repeat one
	}
	d := h.duration()
	isSimilar := max(d, g.Outlier) <= 2*min(d, g.Outlier)
	if isSimilar {
		g.OutlierRepeats++
	} else {
		g.OutlierRepeats = 0
	}
	g.Outlier = d
	g.OutlierAt = h.End
	return g.OutlierRepeats >= minOutlierRepeats
}

// endedInCleanup reports whether a hold would raise the limit just after an outlier has ended.
func (g *Group) endedInCleanup(h *Hold, now time.Time) bool {
	return now.Sub(g.cleanup.lastOutlier) < cleanupWindow && h.duration() > g.FadedLongest(now)
}

// isOutlier reports whether a released hold may have been stuck. An operator's DEL, or a force-release by
// another process, looks like its holder's release.
func (g *Group) isOutlier(h *Hold) bool {
	age := h.duration()
	mayBeAbandoned := !h.StartSeen && !h.New && !h.Renewed
	if !g.HasHistory() {
		return mayBeAbandoned && age >= MinStuck
	}
	if mayBeAbandoned && h.TTL > 0 {
		// A run that starts during an incident sees only its last seconds, but the TTL shows the time before.
		age = max(age, g.agreedTTL()-h.TTL)
	}
	return age >= g.cleanup.before.limit
}
