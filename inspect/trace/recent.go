package trace

import "time"

// LockCount is the number of keys in memory.
func (r *Replay) LockCount() int { return len(r.table.locks) }

// RecentLocks is [Replay.Locks] without an order, and without the keys that no command has used for a time, unless
// they are wanted. With a key for each order or user, nearly all keys in memory are such finished ones.
func (r *Replay) RecentLocks(within time.Duration, wanted func(key string) bool) (all []Lock) {
	now := r.table.period.now
	for _, l := range r.table.locks {
		if (now-l.last <= within || wanted(l.key)) && (l.isLock() || l.mayBeLock()) {
			all = append(all, l.summary(now))
		}
	}
	return all
}
