package dialect

import (
	"strings"

	"dlock/lockcore/metrics/group"
)

// GroupOf returns the pattern of a key's group, such as lock:order:*. Without [DlockPrefix] and
// [WithoutRole], it is the group's label in metrics.
func GroupOf(key string) string {
	if resource, ok := strings.CutPrefix(key, DlockPrefix); ok && resource != "" {
		return DlockPrefix + group.Of(FoldSecrets(resource)) + roleSuffix(key)
	}
	return group.Of(FoldSecrets(key)) + roleSuffix(key)
}

// roleSuffix keeps keys with different roles in different groups, so that they do not lend each other their TTL and
// hold time. Laravel names the marker of a run like the task's lock, followed by four digits.
func roleSuffix(key string) string {
	if _, isRun := laravelRun(key); isRun {
		return runSuffix
	}
	return ""
}

const runSuffix = "????"

// WithoutRole returns the pattern that a group shares with the keys of other roles. Metrics do not separate them.
func WithoutRole(pattern string) string { return strings.TrimSuffix(pattern, runSuffix) }

// NamesHolder reports whether a value contains a UUID or reads as a name, unlike 1 or "locked".
// Such a value with a new TTL is still the same client's, even if it is not unique.
func NamesHolder(value string) bool {
	for i := range len(value) {
		if uuidLength(value[i:]) > 0 {
			return true
		}
	}
	return Chosen(value) != ""
}
