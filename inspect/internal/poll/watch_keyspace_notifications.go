package poll

import (
	"context"
	"maps"
	"slices"

	"dlock/inspect/store"
)

// When keyspace notifications report writes, a Watch rereads the written keys in batches. Batches are at least
// noticeGap apart, and have at most noticeKeys keys.
const (
	noticeGap  = MinInterval
	noticeKeys = 200
)

// listen subscribes to writes of known locks, on the servers that send notifications.
func (w *watch) listen(ctx context.Context) {
	var shares [][]*knownKey
	for at, m := range w.members {
		server, ok := m.server.(store.Listener)
		if !ok || !m.answers() || ctx.Err() != nil {
			continue
		}
		if m.notices == nil {
			var own context.Context
			own, m.unlisten = context.WithCancel(ctx)
			m.notices = server.Listen(own, w.wake)
			if m.notices == nil {
				m.unlisten()
				continue
			}
		}
		if shares == nil {
			shares = w.shares(w.listened())
		}
		m.notices.About(keysOf(shares[at]))
	}
}

func keysOf(keys []*knownKey) []string {
	out := make([]string, len(keys))
	for n, k := range keys {
		out[n] = k.key
	}
	return out
}

// listened returns the keys whose notifications trigger a read: all, or if too many, those on screen.
func (w *watch) listened() []*knownKey {
	if len(w.known) <= store.NoticeMost {
		return w.allKeys()
	}
	seen := make(map[*knownKey]struct{})
	w.onScreen(func(k *knownKey) {
		if len(seen) < store.NoticeMost {
			seen[k] = struct{}{}
		}
	})
	return slices.Collect(maps.Keys(seen))
}

// reread reads notified keys on all servers, as many as the budget allows, and reports whether more
// are pending.
func (w *watch) reread(ctx context.Context) (more bool) {
	most := noticeKeys
	for _, m := range w.members {
		if one := m.pace.visible; one > 0 {
			budget := float64(noticeGap) * w.inspector.config.ScanBudget
			most = max(1, min(most, int(budget/float64(one))))
		}
	}

	written := make(map[string]struct{})
	for _, m := range w.members {
		if m.notices != nil && m.notices.Pick(most, written) {
			more = true
		}
	}
	var keys []*knownKey
	for key := range written {
		if k := w.known[key]; k != nil {
			keys = append(keys, k)
		}
	}

	now := w.inspector.now()
	for n, share := range w.shares(keys) {
		if m := w.members[n]; len(share) > 0 && !m.waits(now) {
			w.launch(ctx, m, job{keys: share, forceRead: everyKey, betweenPolls: true})
		}
	}
	w.awaitReplies(ctx)
	w.confirm(ctx, false)
	return more
}
