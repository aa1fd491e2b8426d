package lockcore

import (
	"maps"
	"slices"
	"sync"
	"time"

	"dlock/lockcore/node"
)

// A lock that was evicted or deleted can be granted again at once. So the server is asked, by CLIENT TRACKING,
// to report each change of a long hold's key. A report only brings the renewal forward, which decides.

// trackAfter spares short holds the read that makes the server track their key.
const trackAfter = time.Second

// keyWatch has the locks of a single node that have been held for trackAfter.
type keyWatch struct {
	mu     sync.Mutex
	locks  map[string]*Lock // by key
	unread []string
	added  chan struct{}
}

// trackIfDue is a step of the watchdog.
func (k *Lock) trackIfDue(now time.Time) {
	if k.untracked.Load() && elapsed(k.granted, now) >= trackAfter {
		k.untracked.Store(false)
		k.locker.single.watch.keys.add(k)
	}
}

func (w *keyWatch) add(k *Lock) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.locks == nil {
		w.locks = make(map[string]*Lock)
	}
	w.locks[k.Key()] = k
	w.unread = append(w.unread, k.Key())
	notify(w.added)
}

func (w *keyWatch) dropEnded() {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.locks, func(_ string, k *Lock) bool { return k.Err() != nil })
	w.unread = slices.DeleteFunc(w.unread, func(key string) bool { return w.locks[key] == nil })
}

// held returns the locks under some keys that have not ended.
func (w *keyWatch) held(keys []string) (locks []*Lock) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, key := range keys {
		k := w.locks[key]
		if k != nil && k.Err() == nil && !k.released.Load() {
			locks = append(locks, k)
		}
	}
	return locks
}

// trackedKeys is a keyWatch on one connection.
type trackedKeys struct {
	watch    *keyWatch
	conn     *node.DedicatedConn
	renewals *earlyRenewals
}

// trackOn has all locks read on a new connection.
func (w *keyWatch) trackOn(t *node.DedicatedConn, renewals *earlyRenewals) trackedKeys {
	w.markAllUnread()
	return trackedKeys{w, t, renewals}
}

func (w *keyWatch) markAllUnread() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.unread = slices.Collect(maps.Keys(w.locks))
	notify(w.added)
}

func (t trackedKeys) readAdded() {
	t.watch.mu.Lock()
	keys := t.watch.unread
	t.watch.unread = nil
	t.watch.mu.Unlock()
	t.read(keys)
}

func (t trackedKeys) readInvalidated() {
	keys, all := t.conn.TakeInvalidated()
	if all {
		t.watch.markAllUnread()
		return
	}
	t.read(keys)
}

// read has the keys tracked until their next change, and renews each lock whose key lacks its token.
func (t trackedKeys) read(keys []string) {
	for locks := range slices.Chunk(t.watch.held(keys), largestPipe) {
		var names []string
		for _, k := range locks {
			names = append(names, k.Key())
		}
		for i, value := range t.conn.Track(names) {
			if value != locks[i].attempt.entry.token {
				t.renewals.add(locks[i])
			}
		}
	}
}
