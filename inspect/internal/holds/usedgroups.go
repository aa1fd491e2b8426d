package holds

import (
	"slices"
	"strings"
)

// Prefix is the start that the keys of a group share.
func Prefix(pattern string) string {
	prefix, _, _ := strings.Cut(pattern, "*")
	return prefix
}

// PrefixSet rules out most keys for some groups without finding their own group, which takes far longer.
type PrefixSet []string // sorted; none is the prefix of another

// Prefixes returns the set for the groups with these patterns.
func Prefixes(patterns []string) (set PrefixSet) {
	all := make([]string, len(patterns))
	for i, pattern := range patterns {
		all[i] = Prefix(pattern)
	}
	slices.Sort(all)
	for _, prefix := range all {
		if len(set) == 0 || !strings.HasPrefix(prefix, set[len(set)-1]) {
			set = append(set, prefix)
		}
	}
	return set
}

// Match reports whether a key may be in one of the groups.
func (s PrefixSet) Match(key string) bool {
	i, exact := slices.BinarySearch(s, key)
	return exact || i > 0 && strings.HasPrefix(key, s[i-1])
}

// usedGroups are the groups with [Evidence.UsedAsLock]. A scan tests every key name against them. It is immutable.
type usedGroups struct {
	of       Groups // from which they were picked
	groups   Groups
	prefixes PrefixSet
}

func newUsedGroups(all Groups) *usedGroups {
	u := &usedGroups{of: all}
	var patterns []string
	for _, g := range all {
		if g.UsedAsLock {
			u.groups = append(u.groups, g)
			patterns = append(patterns, g.Pattern)
		}
	}
	u.prefixes = Prefixes(patterns)
	return u
}

// UsedAsLock reports whether a trace has shown that clients use the keys of this key's group as locks.
func (l *Log) UsedAsLock(key string) bool {
	u := l.used.Load()
	return u != nil && u.prefixes.Match(key) && u.groups.Of(key) != nil
}
