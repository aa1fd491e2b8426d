package poll

import "slices"

const (
	// visibleMost is the most keys that [Inspector.SetVisible] accepts. While it has set no keys, the first
	// visibleUsual locks of the last snapshot count as visible.
	visibleMost  = 1000
	visibleUsual = 200
	// A Refresh rereads the values of the first refreshMost locks of the last snapshot.
	refreshMost = 4000
)

// SetVisible sets the locks that are on screen. Among many locks a Watch reads these in each poll, and the
// others in rotation. If keys is empty, it reads the first locks of the last snapshot in each poll, and
// updates the sample times of unchanged ones every ten seconds. Keys after the first thousand, and keys
// that are not locks, are ignored. It does not block, may be called from any goroutine, and applies from
// the next poll until the next call. A lock that ends is read for as long as it stays visible.
//
// Until the first call a Watch assumes that there is no screen, and sends fewer commands. It reads idle times and
// companions in one of nine polls, except for locks that have waiters. If a server does not report writes, it also
// reads a lock that has been held for thirty polls only in every third.
func (i *Inspector) SetVisible(keys []string) {
	keys = slices.Clone(keys[:min(len(keys), visibleMost)])
	i.hasScreen.Store(true)
	i.mu.Lock()
	i.visible = keys
	i.mu.Unlock()
}

func (i *Inspector) nowVisible() []string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.visible
}

// onScreen yields the keys that every poll reads: visible locks with their parts, those that a Refresh
// rereads, and orphaned companions. A key may be yielded twice.
func (in *inspection) onScreen(yield func(*knownKey)) {
	known := func(key string) {
		if k := in.known[key]; k != nil {
			yield(k)
		}
	}
	lock := func(key string) {
		known(key)
		for _, part := range in.related.parts[key] {
			known(part)
		}
	}
	visible := in.inspector.nowVisible()
	top := 0
	if len(visible) == 0 {
		top = visibleUsual
	}
	if slices.ContainsFunc(in.members, func(m *member) bool { return m.fresh }) {
		top = refreshMost
	}
	for n := range min(top, len(in.shown)) {
		lock(in.shown[n].ID.Key)
	}
	for key := range in.related.orphans {
		known(key)
	}
	// Yield the visible keys last, so that they are read last and their samples are the freshest in the snapshot.
	for _, key := range visible {
		lock(key)
	}
}

// freshKeys returns a function that reports whether a Refresh rereads a key's value. That is true for every key, unless
// there are more than refreshMost; then it is true only for the keys that [inspection.onScreen] yields.
func (w *watch) freshKeys() func(*knownKey) bool {
	if len(w.known) <= refreshMost || len(w.shown) == 0 {
		return everyKey
	}
	top := make(map[*knownKey]struct{}, refreshMost)
	w.onScreen(func(k *knownKey) { top[k] = struct{}{} })
	return func(k *knownKey) bool {
		_, ok := top[k]
		return ok
	}
}
