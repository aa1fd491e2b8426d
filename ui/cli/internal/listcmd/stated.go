package listcmd

import (
	"fmt"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/text"
)

// someKeys counts keys, and keeps the first few.
type someKeys struct {
	n     int
	first []string
}

func (k *someKeys) add(key string) {
	k.n++
	if k.n <= maxNamedKeys {
		k.first = append(k.first, string(text.Argument(key)))
	}
}

func (k *someKeys) names() string {
	names := slices.Clone(k.first)
	if k.n > maxNamedKeys {
		names = append(names, fmt.Sprintf("and %d more", k.n-maxNamedKeys))
	}
	return strings.Join(names, ", ")
}

// describeMissingLeaders is the part of --fail-on problem that is about no lock, or "".
func describeMissingLeaders(s *inspect.Snapshot, failOn []string) string {
	var globs someKeys
	for _, l := range s.Leaders {
		if l.IsProblem(s.At) && slices.Contains(failOn, inspect.WordProblem) {
			globs.add(l.Glob)
		}
	}
	if globs.n == 0 {
		return ""
	}
	return output.Count(globs.n, "missing leader") + " (" + globs.names() + ")"
}
