package tui

import (
	"slices"

	"dlock/ui/text"
)

// What the language lacks for tables of keys and of columns.

// pick is a where the condition holds, else b.
func pick[T any](condition bool, a, b T) T {
	if condition {
		return a
	}
	return b
}

// onlyIf is s where the condition holds, else "".
func onlyIf(condition bool, s text.Safe) text.Safe { return pick(condition, s, "") }

// first is the first element that is wanted, nil if there is none.
func first[T any](all []*T, wanted func(*T) bool) *T {
	if i := slices.IndexFunc(all, wanted); i >= 0 {
		return all[i]
	}
	return nil
}

// each is what f makes of each element.
func each[T, U any](all []T, f func(T) U) []U {
	out := make([]U, len(all))
	for i := range all {
		out[i] = f(all[i])
	}
	return out
}

// firstIf compares for a sort that puts first what a condition holds for.
func firstIf(a, b bool) int { return pick(b, 1, 0) - pick(a, 1, 0) }
