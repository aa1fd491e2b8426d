package inspect

import (
	"dlock/inspect/internal/lockcache"
)

// The snapshots of a Watch share the locks that did not change. These types let a caller
// read only the others.
type (
	// LockTable keeps a derived value for each lock of the last snapshot.
	LockTable[T any] = lockcache.Table[T]
	// LockClasses groups the locks that count alike, so that totals read only two of each group.
	LockClasses[K comparable] = lockcache.Classes[K]
	// LockEdit lists the indexes of the locks that an update removed and added.
	LockEdit = lockcache.Edit
)

// InsertAt makes room for elements at ascending indexes of the result, such as
// LockEdit.Added. The caller sets those elements.
func InsertAt[T any](s []T, at []int) []T { return lockcache.Insert(s, at) }
