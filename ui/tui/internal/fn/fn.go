// Package fn has the small helper functions that the views share.
package fn

import (
	"slices"

	"dlock/ui/internal/text"
)

// If is a where the condition holds, else b. Both are evaluated; prefer an if statement.
func If[T any](condition bool, a, b T) T {
	if condition {
		return a
	}
	return b
}

// OnlyIf is s where the condition holds, else "". It is for an optional part of a text.
func OnlyIf(condition bool, s text.Safe) text.Safe {
	if condition {
		return s
	}
	return ""
}

// Find is the first element that is wanted, nil if there is none.
func Find[T any](all []*T, wanted func(*T) bool) *T {
	if i := slices.IndexFunc(all, wanted); i >= 0 {
		return all[i]
	}
	return nil
}

// Map is what f makes of each element.
func Map[T, U any](all []T, f func(T) U) []U {
	out := make([]U, len(all))
	for i := range all {
		out[i] = f(all[i])
	}
	return out
}

// TrueFirst compares for a sort that puts first what a condition holds for.
func TrueFirst(a, b bool) int {
	if a == b {
		return 0
	}
	if a {
		return -1
	}
	return 1
}
