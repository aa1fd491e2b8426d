// Package share divides the height of the demo's screen.
package share

import "slices"

// Panel has the heights that a panel requests, and its priority.
type Panel struct{ Want, Least, Roomy, Rank int }

// Lines divides h lines among panels, each of which also needs chrome lines for its frame.
// Each gets Least, in the order of Rank, then Want, then Roomy, and the last gets the rest.
// A panel that gets 0 is left out.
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
			room[i] = need
			last = max(last, i)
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
