package agecache

import (
	"slices"
	"time"
)

// Earlier versions took a failed attempt on the traced node of a Redlock for a hold, and its cleanup
// for a release. Beside those, any real hold looks overdue. They cannot be told from real short holds,
// but such holds are soon learned again.

// longestAttempt allows for a client that waits for an unreachable node before it cleans up.
const longestAttempt = time.Second

// dropAttempts removes the traced releases that may have been such cleanups.
func (g *storedGroup) dropAttempts() {
	mayBeAttempt := func(d time.Duration) bool { return d < longestAttempt }
	traced := g.SameConnection + g.OtherConnection
	if g.ByQuorum || traced == 0 || !slices.ContainsFunc(g.Recent, mayBeAttempt) {
		return
	}

	recent := int64(len(g.Recent))
	released := g.Released
	g.Recent = slices.DeleteFunc(g.Recent, mayBeAttempt)
	kept := int64(len(g.Recent))
	g.Released = max(released-traced*(recent-kept)/recent, kept)

	// Verdicts compare these with the releases. Left alone, a few crashes would read as keys that are meant to expire.
	share := float64(g.Released) / float64(max(released, g.Released, 1))
	for _, n := range []*int64{&g.Expired, &g.Late, &g.Simultaneous, &g.BurstSize, &g.UnpairedDeletes, &g.FreeDeletes} {
		*n = int64(share * float64(*n))
	}
	g.Watched = time.Duration(share * float64(g.Watched))

	g.Inconclusive = g.Released - kept
	g.SameConnection = 0
	g.OtherConnection = 0
	g.P50 = 0
	if len(g.Recent) > 0 {
		g.P50 = slices.Sorted(slices.Values(g.Recent))[len(g.Recent)/2]
	}
	if mayBeAttempt(g.Longest) {
		g.Longest = 0
		g.LongestAt = time.Time{}
	}
	if mayBeAttempt(g.Max) {
		g.Max = 0
	}
	if g.Released == 0 {
		g.LastRelease = time.Time{}
	}
}
