// Package share divides the height of the demo's screen.
package share

import "slices"

// Panel is what a panel asks for.
type Panel struct{ Want, Least, Roomy, Rank int }

// Lines divides h lines among panels, each with chrome lines of its own:
// first each gets what it is worth having with, by rank, then what it wants, then
// its roomy height, and the last gets what is left. A panel that gets nothing is left out.
func Lines(panels []Panel, h, chrome int) []int {
	room := make([]int, len(panels))
	order := make([]int, len(panels))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(i, j int) int { return panels[i].Rank - panels[j].Rank })
	last := -1
	for _, i := range order {
		if need := min(panels[i].Least, panels[i].Want) + chrome; need <= h {
			room[i], last = need, max(last, i)
			h -= need
		}
	}
	for i, p := range panels {
		if room[i] > 0 {
			more := max(0, min(h, p.Want+chrome-room[i]))
			room[i] += more
			h -= more
		}
	}
	for i, p := range panels {
		if more := p.Roomy + chrome - room[i]; room[i] > 0 && 0 < more && more <= h {
			room[i] += more
			h -= more
		}
	}
	if last >= 0 {
		room[last] += h
	}
	return room
}
