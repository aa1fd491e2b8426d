package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"dlock/inspect/evidence"
)

// clusterFixWarning is for all advice that names this command. It also repairs every open slot, which it closes
// before it moves the keys.
const clusterFixWarning = "Stop the clients before you use redis-cli --cluster fix HOST:PORT, " +
	"or a held lock can be granted again. Even then it can lose the keys of a migrating slot."

// openSlots adds findings for cluster slots that are migrating, in a running or an interrupted resharding.
// Both servers report a migration, but may be read on either side of its end, so one report is enough.
func (d DeploymentFacts) openSlots(add addFinding) {
	type way struct{ from, to string }
	names := make(map[string]string) // by id
	for _, s := range d.Servers {
		if s.Answers && s.Facts.OpenSlots != nil {
			names[s.Facts.OpenSlots.ID] = s.Name
		}
	}

	slots := make(map[way][]int)
	for _, s := range d.Servers {
		if !s.Answers || s.Facts.OpenSlots == nil {
			continue
		}
		for _, m := range s.Facts.OpenSlots.Moves {
			peer := cmp.Or(names[m.Peer], m.Addr, "a server that has left the cluster")
			w := way{s.Name, peer}
			if !m.Leaves {
				w = way{peer, s.Name}
			}
			slots[w] = append(slots[w], m.Slot)
		}
	}

	ways := slices.SortedFunc(maps.Keys(slots), func(a, b way) int {
		return cmp.Or(strings.Compare(a.from, b.from), strings.Compare(a.to, b.to))
	})
	for _, w := range ways {
		slices.Sort(slots[w])
		in := slices.Compact(slots[w])
		add(evidence.FindingOpenSlot, Medium, d.inOrder(w.from, w.to),
			fmt.Sprintf("%s %s %s migrating from %s to %s: locks there can be acquired, renewed and released, "+
				"but may not be handed over to waiters, which then fall back to polling.",
				plural(len(in), "Slot", "Slots"), slotList(in), plural(len(in), "is", "are"), clip(w.from), clip(w.to)),
			"Let the resharding finish. If none is running, docs/reference/lock.md has the steps to finish it. "+
				clusterFixWarning)
	}
}

// slotsShown is how many slot ranges are listed.
const slotsShown = 8

// slotList formats sorted slots as "5, 7-9 and 12".
func slotList(slots []int) string {
	var runs []string
	for i := 0; i < len(slots); {
		j := i
		for j+1 < len(slots) && slots[j+1] == slots[j]+1 {
			j++
		}
		if len(runs) == slotsShown {
			return strings.Join(runs, ", ") + fmt.Sprintf(" and %d more", len(slots)-i)
		}
		run := strconv.Itoa(slots[i])
		if j > i {
			run += "-" + strconv.Itoa(slots[j])
		}
		runs = append(runs, run)
		i = j + 1
	}
	return list(runs)
}
