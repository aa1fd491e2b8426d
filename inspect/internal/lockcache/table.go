// Package lockcache keeps what was derived from each lock of a snapshot for the next snapshot.
//
// An unchanged lock is the same pointer in both, and locks are immutable. So only the changed locks are
// read; the rest costs a pass over pointers and small values, which is far cheaper than the cache misses of
// reading every lock.
package lockcache

import (
	"slices"

	"dlock/inspect/judge"
)

// Edit turns one list of locks into the next. Removed has indexes into the first list and Added
// into the second, both ascending. A lock that changed is in both.
type Edit struct{ Removed, Added []int }

// Table has a value for each lock of the last snapshot. The zero Table is empty.
type Table[T any] struct {
	locks  []*judge.Lock
	Values []T // parallel to the locks
	// removed and added are the sizes of the last edit. While a node is down, each edit can have all
	// locks, and growing such lists would allocate five times their size.
	removed, added int
}

// Update moves on to the next snapshot's locks. It calls derive, in the order of the list, for
// each new lock and each lock whose value is stale; stale may be nil. Any order of locks is
// correct, and the order of a snapshot is fast.
func (t *Table[T]) Update(locks []*judge.Lock, stale func(*T) bool, derive func(*judge.Lock) T) Edit {
	e := t.diff(locks, stale)
	t.removed = len(e.Removed)
	t.added = len(e.Added)
	t.locks = locks
	t.Values = Insert(remove(t.Values, e.Removed), e.Added)
	for _, i := range e.Added {
		t.Values[i] = derive(locks[i])
	}
	return e
}

func (t *Table[T]) diff(locks []*judge.Lock, stale func(*T) bool) (e Edit) {
	isSameList := len(locks) > 0 && len(locks) == len(t.locks) && &locks[0] == &t.locks[0]
	if stale == nil && isSameList {
		return e // snapshots without a change share their list
	}

	e.Removed = slices.Grow(e.Removed, t.removed)
	e.Added = slices.Grow(e.Added, t.added)
	for i, j := 0, 0; i < len(t.locks) || j < len(locks); {
		order := 0
		switch {
		case j == len(locks):
			order = -1
		case i == len(t.locks):
			order = 1
		case t.locks[i] != locks[j]:
			order = judge.Compare(t.locks[i], locks[j])
		case stale == nil || !stale(&t.Values[i]):
			i++
			j++
			continue
		}
		if order <= 0 {
			e.Removed = append(e.Removed, i)
			i++
		}
		if order >= 0 {
			e.Added = append(e.Added, j)
			j++
		}
	}
	return e
}

// remove deletes the elements at ascending indexes, in place.
func remove[T any](s []T, at []int) []T {
	for n, i := range at {
		end := len(s)
		if n+1 < len(at) {
			end = at[n+1]
		}
		copy(s[i-n:], s[i+1:end])
	}
	return s[:len(s)-len(at)]
}

// Insert makes room for elements at ascending indexes of the result, in place if it can. The
// caller sets those elements.
func Insert[T any](s []T, at []int) []T {
	s = slices.Grow(s, len(at))[:len(s)+len(at)]
	end := len(s)
	for n, i := range slices.Backward(at) {
		copy(s[i+1:end], s[i-n:])
		end = i
	}
	return s
}
