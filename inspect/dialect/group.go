package dialect

import (
	"strings"

	"dlock/lockcore/metrics/group"
)

// GroupOf returns the pattern of a key's group, such as lock:order:*. Without [DlockPrefix],
// it is the group's label in metrics.
func GroupOf(key string) string {
	if resource, ok := strings.CutPrefix(key, DlockPrefix); ok && resource != "" {
		return DlockPrefix + group.Of(resource)
	}
	return group.Of(key)
}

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
