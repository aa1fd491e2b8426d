package releasecmd

import (
	"context"

	"dlock/inspect"
	"dlock/ui/internal/release"
)

// pollOwned is [watcher.poll] for a search by owner. It also looks for the acquisitions that those reads cannot show.
func (w *watcher) pollOwned(ctx context.Context, watch *release.Watch, attempts []attempt) {
	if watch.Done() {
		return
	}
	// This guard does not cover the release, which a write to a lock that is left out must not stop.
	writes := keyGuard{in: w.guard.in}
	defer writes.close()
	keys := watch.OwnedKeysToGuard()
	if len(keys) > 0 && !w.dryRun {
		writes.watch(ctx, keys)
	}
	w.poll(ctx, watch)
	for _, g := range writes.guards {
		watch.Written(g, w.nodes.Written(ctx, g), w.f.Now())
	}
	if watch.OwnerIsInDoubt() && ctx.Err() == nil {
		w.searchNewHolds(ctx, watch, attempts)
	}
}

// searchNewHolds repeats the search, since each job may have a key of its own.
func (w *watcher) searchNewHolds(ctx context.Context, watch *release.Watch, attempts []attempt) {
	first := make(map[string]*inspect.Lock, len(attempts))
	for i := range attempts {
		first[attempts[i].Before.ID.Key] = &attempts[i].Before
	}
	again := search{options: w.options, unread: new(unreadKeys), similar: make(map[string]int)}
	_, _ = again.run(ctx, w.f, w.nodes) // the release reports a node that has failed
	for _, m := range again.matches {
		before := first[m.lock.ID.Key]
		if before == nil {
			watch.NoteAcquisitions([]*inspect.Lock{m.lock}, m.at)
		} else {
			w.idle.carryOver(before, m.lock, m.at) // the run after a dry run needs the idle time
		}
	}
}
