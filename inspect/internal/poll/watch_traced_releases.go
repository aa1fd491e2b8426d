package poll

import (
	"maps"
	"time"

	"dlock/inspect/dialect"
)

// queueTracedReleases adds to the table the locks that a trace has repeatedly seen released, and queues them for
// classification. Snapshots then list these locks even if they are held so briefly that a scan seldom finds them.
func (w *watch) queueTracedReleases() {
	releases := w.history.Holds.Recurring(w.inspector.now().Add(-w.history.Tombstone))
	maps.DeleteFunc(releases, func(key string, _ time.Time) bool { return !w.isLockWithoutValue(key) })
	for key, at := range releases {
		if at.Equal(w.history.TracedReleases[key]) {
			continue
		}
		k := w.admit(key)
		if k != nil {
			k.over = false
			w.mark(k)
		}
	}
	w.history.TracedReleases = releases
}

// isLockWithoutValue reports whether a key that a trace has seen acquired and released may be listed as a lock. It goes
// only by the key's name and by how clients use the key, since it is possible that no poll has ever read the value.
func (w *watch) isLockWithoutValue(key string) bool {
	libraries := w.layout.Libraries
	if libraries == nil || !w.inScope(key) || dialect.MatchesData(libraries.Data, key) {
		return false
	}
	return libraries.Expects(key) || libraries.Suggests(key) || libraries.IsUsed(key)
}
