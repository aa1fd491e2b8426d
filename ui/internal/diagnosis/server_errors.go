package diagnosis

import (
	"cmp"
	"maps"
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// MONITOR does not show errors, so a release that the server has rejected looks like a crashed holder or a skipped
// release. This file adds the server's error counts to the evidence, as a hint. The counts are for all keys together,
// and raise no alarm.

// withServerErrors adds the server's errors during the run to the evidence about a hold that was not released. It
// inserts them as the second fact, since a short screen drops the last facts.
func (c explainedLock) withServerErrors(facts []Fact) []Fact {
	if c.Run.Began.IsZero() || !c.lacksRelease() {
		return facts
	}
	commands := make(map[string]int64)
	codes := make(map[string]int64)
	for _, n := range c.Snapshot.Target.Nodes {
		isOtherShard := !slices.ContainsFunc(c.Lock.Copies, func(one inspect.Copy) bool { return one.Node == n.Name })
		if n.Errors == nil || isOtherShard && len(c.Lock.Copies) > 0 {
			continue
		}
		addCounts(commands, n.Errors.ByCommand)
		addCounts(codes, n.Errors.ByCode)
	}
	if len(commands) == 0 {
		return facts
	}
	failed := largestCounts(commands) + " failed in this run, on any key"
	line := words.Join("; ", failed, onlyIf(len(codes) > 0, "the server counted "+largestCounts(codes)))
	return slices.Insert(facts, min(1, len(facts)), Fact{AboutErrors, line})
}

// lacksRelease reports whether the answer is about a hold that has expired, or that stays without a renewal.
func (c explainedLock) lacksRelease() bool {
	stays := c.isStuck() || c.Suspect() && !c.changesHands()
	return c.anyHoldExpired() || stays && !c.Holder.Renews() || c.Hold.Name == inspect.StatusLeak
}

func addCounts(sums, more map[string]int64) {
	for name, n := range more {
		sums[name] += n
	}
}

// largestCounts lists the first few counts, such as "3 EVAL, 1 DEL".
func largestCounts(counts map[string]int64) (list text.Safe) {
	const most, longestName = 3, 20
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
	for _, name := range names[:min(len(names), most)] {
		list = words.Join(", ", list, text.Count(counts[name])+" "+text.CleanMax(name, longestName))
	}
	return list + onlyIf(len(names) > most, " and others")
}
