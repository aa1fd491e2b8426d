package holds

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"dlock/inspect/dialect"
)

// followedGroups are those in which polling has found a lock, or a trace a release. That is too little
// to make locks of their other keys, so they get no statistics and are not saved. A scan tests every
// key name against them. It is immutable.
type followedGroups struct {
	usesTTL  map[string]bool // by pattern
	prefixes PrefixSet
}

// Follow has searches list the keys of this key's group. usesTTL says that a client has acquired the
// key with a TTL, and released it.
func (l *Log) Follow(key string, usesTTL bool) {
	const maxFollowed = 256
	pattern := siblingPattern(key)
	l.mu.Lock()
	defer l.mu.Unlock()

	var before map[string]bool
	f := l.followed.Load()
	if f != nil {
		before = f.usesTTL
	}
	usedTTL, known := before[pattern]
	// Without a prefix, a scan would have to find the group of every key.
	isAdded := !known && len(before) < maxFollowed && Prefix(pattern) != ""
	isChanged := known && usesTTL && !usedTTL
	if !isAdded && !isChanged {
		return
	}

	l.table.markChanged(pattern)
	all := make(map[string]bool, len(before)+1)
	maps.Copy(all, before)
	all[pattern] = usesTTL
	l.followed.Store(&followedGroups{all, Prefixes(slices.Collect(maps.Keys(all)))})
}

// Followed is [dialect.Libraries.Followed].
func (l *Log) Followed(key string) (followed, usesTTL bool) {
	f := l.followed.Load()
	if f == nil || !f.prefixes.Match(key) {
		return false, false
	}
	usesTTL, followed = f.usesTTL[siblingPattern(key)]
	return followed, usesTTL
}

// siblingPattern is the pattern of a key's group, except that an ID between two fixed words includes up
// to two letters. So sync:eu1:running and sync:us2:running are siblings, while app:job1:owner and
// app:doc1:owner are not.
func siblingPattern(key string) string {
	pattern := dialect.GroupOf(key)
	before, after, _ := strings.Cut(pattern, "*")
	prefix := strings.TrimRightFunc(before, unicode.IsLetter)
	suffix := strings.TrimLeftFunc(after, unicode.IsLetter)
	letters := len(before) - len(prefix) + len(after) - len(suffix)
	isCode := letters == 1 || letters == 2
	if isCode && strings.ContainsFunc(prefix, unicode.IsLetter) && strings.ContainsFunc(suffix, unicode.IsLetter) {
		return prefix + "*" + suffix
	}
	return pattern
}
