package words

import (
	"slices"

	"dlock/inspect"
)

// Combined makes one release of those of several tokens of one lock, so that no verdict
// counts a token that was deleted with the others. Whether the lock is free is taken from
// the release that read it last. There must be at least one.
func Combined(releases []*Release) *Release {
	last := slices.MaxFunc(releases, func(a, b *Release) int { return a.At.Add(a.Took).Compare(b.At.Add(b.Took)) })
	all := *last
	all.Nodes = slices.Clone(last.Nodes)
	all.Plan.Steps = slices.Clone(last.Plan.Steps)

	for _, r := range releases {
		if r == last {
			continue
		}
		for _, n := range r.Nodes {
			i := slices.IndexFunc(all.Nodes, func(o inspect.NodeOutcome) bool {
				return o.Node == n.Node && o.Key == n.Key
			})
			if i < 0 || !r.Planned(n) {
				continue
			}
			if !all.Planned(n) || moreSerious(n.Outcome, all.Nodes[i].Outcome) {
				all.Nodes[i] = n
			}
		}
		all.Plan.Steps = append(all.Plan.Steps, r.Plan.Steps...)
		all.Reacquired = all.Reacquired || r.Reacquired && !all.Freed
		if moreSerious(r.Outcome, all.Outcome) {
			all.Outcome = r.Outcome
		}
	}

	all.After.Owners = slices.DeleteFunc(slices.Clone(all.After.Owners), func(o inspect.Owner) bool {
		return slices.ContainsFunc(releases, func(r *Release) bool {
			return r.Plan.Token == o.Token && r.Outcome == inspect.OutReleased
		})
	})
	return &all
}

// moreSerious reports whether outcome a must be reported rather than b: a token that may still
// be there comes before one that was deleted.
func moreSerious(a, b inspect.Outcome) bool {
	order := []inspect.Outcome{
		inspect.OutAlreadyGone, inspect.OutReleased, inspect.OutChanged,
		inspect.OutNotReached, inspect.OutRefused, inspect.OutCameBack,
	}
	return slices.Index(order, a) > slices.Index(order, b)
}
