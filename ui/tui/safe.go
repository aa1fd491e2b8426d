package tui

import (
	"slices"
	"strconv"

	"dlock/ui/text"
)

func itoa(n int) text.Safe { return text.Clean(strconv.Itoa(n)) }

// plural is "1 lock", "2 locks".
func plural[N text.Integer](n N, one, many text.Safe) text.Safe {
	if n == 1 {
		return "1 " + one
	}
	return text.Count(n) + " " + many
}

// join puts sep between the parts that are not empty.
func join(sep text.Safe, parts ...text.Safe) text.Safe {
	var out text.Safe
	for _, p := range parts {
		if p == "" {
			continue
		}
		if out != "" {
			out += sep
		}
		out += p
	}
	return out
}

// names cleans and joins node names and the like.
func names(raw []string) text.Safe {
	parts := make([]text.Safe, len(raw))
	for i, s := range raw {
		parts[i] = text.CleanMax(s, 40)
	}
	return join(" ", parts...)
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

// pick is a where the condition holds, else b.
func pick[T any](condition bool, a, b T) T {
	if condition {
		return a
	}
	return b
}
