package agecache

import (
	"encoding/json"
	"slices"
	"time"

	"dlock/inspect"
)

// This file passes the statistics of groups from an exporter to another machine, in the form of their file.

// These bound what a reply can claim, so that no rule overflows.
const (
	maxReportedDuration = 10 * 365 * 24 * time.Hour
	maxReportedCount    = 1 << 40
	maxReportedRecent   = 64
	maxReportedPattern  = 1024
)

// EncodeGroups returns a JSON array.
func EncodeGroups(groups inspect.Groups) (json.RawMessage, error) {
	stored := make([]storedGroup, 0, len(groups))
	for _, g := range groups {
		stored = append(stored, storedGroupOf(g))
	}
	return json.Marshal(stored)
}

// DecodeGroups undoes [EncodeGroups], and leaves out implausible groups. The writer's clock showed theirs when this
// process's showed ours.
func DecodeGroups(data json.RawMessage, theirs, ours time.Time) (groups inspect.Groups, err error) {
	var stored []storedGroup
	if err := json.Unmarshal(data, &stored); err != nil {
		return nil, err
	}
	for _, g := range stored {
		if !g.isPlausible() {
			continue
		}
		for _, t := range []*time.Time{
			&g.Last, &g.LastExpiry, &g.LatestExpiry, &g.LastConclusive, &g.OutlierAt, &g.LongestAt, &g.LastRelease,
			&g.Election.LastPolled,
		} {
			if !t.IsZero() {
				*t = ours.Add(-min(max(0, theirs.Sub(*t)), maxReportedDuration))
			}
		}
		g.Reported = true
		groups = append(groups, g.group())
	}
	return inspect.Groups{}.Merged(groups), nil
}

func (g *storedGroup) isPlausible() bool {
	durations := append([]time.Duration{
		g.P50, g.Max, g.TTL, g.Watched, g.Outlier, g.Longest, g.StreakTTL, g.LongestTTL, g.Election.Surplus.Abs(),
	}, g.Recent...)
	counts := []int64{
		g.Released, g.Expired, g.Lost, g.Unknown, g.Late, g.Simultaneous, g.BurstSize, g.Inconclusive, g.TTLStreak,
		g.SameConnection, g.OtherConnection, g.UnpairedDeletes, g.FreeDeletes, g.FirstDeletes, g.Unproven,
	}
	isSmall := len(g.Recent) <= maxReportedRecent && len(g.Pattern) <= maxReportedPattern
	hasValidDurations := slices.Min(durations) >= 0 && slices.Max(durations) <= maxReportedDuration
	hasValidCounts := slices.Min(counts) >= 0 && slices.Max(counts) <= maxReportedCount
	return g.Pattern != "" && isSmall && hasValidDurations && hasValidCounts
}
