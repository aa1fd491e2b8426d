// Package mute suppresses the unconfirmed alarms of locks and events that match the user's globs.
// It works on snapshots, so it applies alike to servers, recordings and saved documents.
package mute

import (
	"slices"
	"strings"

	"dlock/inspect"
)

// Rule reports whether a key is muted.
type Rule func(key string) bool

// Globs is the rule for keys that match any of the globs.
func Globs(globs []string) Rule {
	return func(key string) bool {
		return slices.ContainsFunc(globs, func(glob string) bool { return inspect.GlobMatches(glob, key) })
	}
}

// GlobOf is the glob that matches the keys of a group.
func GlobOf(pattern string) string { return patternToGlob.Replace(pattern) }

// A pattern has ? for a character that cannot be printed, and … where it was cut.
var patternToGlob = strings.NewReplacer(`\`, `\\`, `[`, `\[`, `?`, `*`, "…", `*`)

// Snapshot returns a muted copy. Snapshots are shared, so s is not changed.
func (r Rule) Snapshot(s inspect.Snapshot) inspect.Snapshot { return r.Series()(s) }

// Series is [Rule.Snapshot] for the snapshots of one Watch. An unchanged lock stays the same
// pointer, by which later readers skip it.
func (r Rule) Series() func(inspect.Snapshot) inspect.Snapshot {
	var locks inspect.LockTable[*inspect.Lock]
	return func(s inspect.Snapshot) inspect.Snapshot {
		locks.Update(s.Locks, nil, func(l *inspect.Lock) *inspect.Lock {
			if r(l.ID.Key) {
				return l.Mute()
			}
			return l
		})
		s.Locks = slices.Clone(locks.Values)
		s.Events = r.Events(s.Events)
		return s
	}
}

// Events returns the list itself, or a copy if an event in it is muted.
func (r Rule) Events(events []inspect.Event) []inspect.Event {
	copied := false
	for i, e := range events {
		if e.Key == "" || !e.Mute() || !r(e.Key) {
			continue
		}
		if !copied {
			events = slices.Clone(events)
			copied = true
		}
		events[i] = e
	}
	return events
}
