package holds

import (
	"slices"
	"time"

	"dlock/inspect/timeorder"
)

// This file decides what a group learns from a hold that has ended. One event, such as a deploy, a crash or an
// operator's cleanup, may end many holds, and it is one observation.

// learnFromRelease adds what a released hold shows, once, and removes it if the hold was no release after all.
func (c *contribution) learnFromRelease(g *Group, h *Hold, now time.Time) {
	if h.Ending != Released && h.Ending != Deleted {
		c.withdrawRelease(g)
		return
	}
	g.LastRelease = timeorder.Later(g.LastRelease, h.End)
	d := h.duration()
	// A second observation of the hold must not be compared with the first.
	if !c.compared {
		c.compared = true
		c.outlier = g.handleOutlier(h, now)
	}
	if c.outlier || g.endedInCleanup(h, now) {
		return
	}
	c.conclusive = c.conclusive || g.recordRelease(h)
	if c.recent == 0 && h.StartSeen && d > 0 {
		c.recent = d
		g.Recent = append(g.Recent[max(0, len(g.Recent)+1-maxRecent):], d)
	}
	// A lower bound can only raise a limit that other holds give.
	if before := g.FadedLongest(now); d > before {
		if c.longest == 0 {
			c.longestBefore = before
		}
		c.longest = d
		g.Longest = d
		g.LongestAt = now
	}
}

func (c *contribution) withdrawRelease(g *Group) {
	if i := slices.Index(g.Recent, c.recent); i >= 0 {
		g.Recent = slices.Delete(g.Recent, i, i+1)
	}
	if g.Longest == c.longest {
		g.Longest = slices.Max(append(slices.Clone(g.Recent), c.longestBefore))
	}
	if c.outlier {
		g.Outlier = 0
	}
	c.recent = 0
	c.longest = 0
	c.outlier = false
	c.conclusive = false
}

// recordRelease reports whether a release shows how long the group's holds last. It does not if its start was
// not seen, or if long holds end together, as leases do in a deploy.
func (g *Group) recordRelease(h *Hold) (conclusive bool) {
	d := h.duration()
	mayBeLease := h.Renewed || d >= MinStuck
	withLast := h.End.Sub(g.LastConclusive).Abs() < d/2
	startUnknown := !h.StartSeen && !h.New
	if startUnknown || mayBeLease && withLast {
		return false
	}
	g.LastConclusive = h.End
	g.Election.countHandover()
	return true
}

// recordExpiry reports whether a hold expired in a burst with the last ones, as the locks of a dead worker do.
// Expiries that go on for longer than a burst are a steady stream, in which each one counts.
func (g *Group) recordExpiry(h *Hold) (simultaneous bool) {
	longest := g.longestBurst(h)
	afterPause := h.End.Sub(g.LatestExpiry).Abs() >= longest
	g.LatestExpiry = h.End
	switch {
	case afterPause:
		g.LastExpiry = h.End
		g.BurstSize = 0
	case h.End.Sub(g.LastExpiry).Abs() < longest:
		g.BurstSize++
		return true
	default:
		g.Simultaneous = max(0, g.Simultaneous-g.BurstSize)
		g.BurstSize = 0
	}
	return false
}

// longestBurst is how far apart the locks of one dead worker may expire. It acquired them within the time that a
// hold lasts, or renewed them within half their TTL.
func (g *Group) longestBurst(h *Hold) time.Duration {
	const shortest = 5 * time.Second
	longest := min(max(h.TTL, g.TTL)/2, time.Minute)
	if h.Renewed || g.conclusiveReleases() == 0 {
		return longest
	}
	return min(longest, max(shortest, 2*g.Longest))
}

func (g *Group) conclusiveReleases() int64 { return g.Released - g.Inconclusive }
