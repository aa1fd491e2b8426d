package trace

import "time"

// LockCount is the number of keys in memory.
func (r *Replay) LockCount() int { return len(r.table.locks) }

// RecentLocks is [Replay.Locks] for one database, by key. It leaves out the keys that no command has used for a time,
// unless they are wanted. With a key for each order or user, nearly all keys in memory are such finished ones.
func (r *Replay) RecentLocks(db int, within time.Duration, wanted []string) map[string]Lock {
	all := make(map[string]Lock, len(wanted))
	now := r.table.period.now
	add := func(l *lock) {
		if l.isLock() || l.mayBeLock() {
			all[l.key] = l.summary(now)
		}
	}
	for _, l := range r.table.locks {
		if now-l.last <= within && l.db == db {
			add(l)
		}
	}
	for _, key := range wanted {
		if l := r.table.locks[lockID{db, key}]; l != nil && now-l.last > within {
			add(l)
		}
	}
	return all
}
