package trace

// Some clients acquire a lock with GETSET key 1, and release it with SET key 0. The key then always exists, and every
// hold has the same value. This file reads that 0 as a free lock, so that the holds are not taken for a single one.

var tokenOne, tokenZero = tokenOf("1"), tokenOf("0")

// detectSwap takes an attempt, before the replay decides its result.
func (l *lock) detectSwap(o *op) {
	swapsOne := o.swaps && o.tokens[0] == tokenOne
	h := l.current()
	switch {
	case swapsOne && h != nil && h.token == tokenZero: // it was read or written before the first such attempt
		l.unrecord(h)
	case l.swapsOne && !swapsOne && h == nil: // a stored 0 refuses any other attempt
		l.content = unknown
	}
	l.swapsOne = swapsOne
}

// isResetToZero reports whether a write releases such a lock.
func (l *lock) isResetToZero(o *op) bool {
	if !l.swapsOne || o.kind != opStore || o.tokens[0] != tokenZero {
		return false
	}
	h := l.current()
	return h == nil || h.token == tokenOne
}

// readsAsFree reports whether a reading has found such a lock released.
func (l *lock) readsAsFree(r reading) bool {
	return l.swapsOne && len(r.tokens) == 1 && r.tokens[0] == tokenZero
}
