package poll

import (
	"context"
	"slices"

	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// Some servers let a connection watch only keys of the same hash slot. A guard of many keys then needs a connection for
// each slot, which may be more than MaxGuarded.

// batchesBySlot returns batches of up to size keys of one slot each, in the order of their first keys.
func batchesBySlot(keys []string, size int, slotOf func(string) int) (batches [][]string) {
	lastOf := make(map[int]int) // by slot, the index in batches of the slot's latest batch
	for _, key := range keys {
		slot := slotOf(key)
		last, found := lastOf[slot]
		if !found || len(batches[last]) == size {
			last = len(batches)
			lastOf[slot] = last
			batches = append(batches, nil)
		}
		batches[last] = append(batches[last], key)
	}
	return batches
}

// watchBySlot watches the first room batches, each on one connection to each server. The keys of the other batches are
// recorded in g as unwatched for lack of a connection.
func (i *Inspector) watchBySlot(
	ctx context.Context, layout *store.Layout, batches [][]string, room int, g *judge.Guard,
) *watchedList {
	room = min(room, len(batches))
	l, _ := i.watchBatches(ctx, layout, batches[:room], g)
	for _, batch := range batches[:room] {
		l.batchOf[batch[0]].alone = len(batch) == 1
	}
	recordNoConnection(layout, slices.Concat(batches[room:]...), g)
	return l
}
