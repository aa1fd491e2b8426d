package release

import (
	"maps"
	"slices"

	"dlock/inspect"
	"dlock/inspect/judge"
)

// Next divides the holds that can be released into those of the next confirmation and those of a later
// one. One question for both would make a running hold the price of freeing the stuck locks. The
// holders of one lock are not divided.
func Next[T any](all []T, holdOf func(T) *Hold) (asked, postponed []T) {
	for _, item := range all {
		if holdOf(item).NeedsOwnQuestion() {
			postponed = append(postponed, item)
		} else {
			asked = append(asked, item)
		}
	}
	if len(asked) == 0 {
		return postponed, nil
	}
	return asked, postponed
}

// Confirm returns the plans to send for the holds of one confirmation. Their guards cover only their own keys, since a
// write that the user has already seen would otherwise stop them.
func Confirm(asked []*Hold) []inspect.Plan {
	type guardRound struct {
		first *inspect.Guard
		round int
	}
	keys := make(map[string]bool, len(asked))
	for _, h := range asked {
		keys[h.Plan.ID.Key] = true
	}
	plans := make([]inspect.Plan, len(asked))
	narrowed := make(map[guardRound]*inspect.Guard)
	for i, h := range asked {
		plans[i] = h.PlanToSend()
		if plans[i].Guard == nil {
			continue
		}
		var id guardRound
		id.first, id.round = h.Plan.Guard.Round()
		if narrowed[id] == nil {
			narrowed[id] = h.Plan.Guard.ForList(keys)
		}
		plans[i].Guard = narrowed[id]
	}
	judge.JoinGuards(slices.Collect(maps.Values(narrowed)))
	return plans
}
