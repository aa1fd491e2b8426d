package dialect

import (
	"strings"
	"time"
	"unicode"
)

// Locks for each tenant or partner differ by a word, and not by an ID: push-acme and push-globex. The
// locks of unrelated jobs differ in the same way, so such named siblings share no statistics and raise
// no alarm. They only point to a suspect.

// SiblingPrefix returns a name without its last word. It is "" if the rest is only a namespace, such as
// app: or laravel_cache_:.
func SiblingPrefix(key string) string {
	prefix := strings.TrimRightFunc(key, unicode.IsLetter)
	if prefix == key || prefix == "" || isDigit(prefix[len(prefix)-1]) {
		return ""
	}
	_, afterNamespace, hasNamespace := strings.Cut(prefix, ":")
	if hasNamespace && !strings.ContainsFunc(afterNamespace, unicode.IsLetter) {
		return ""
	}
	return prefix
}

// TTLOfSiblings is [Libraries.SiblingTTL], but 0 for a name that suggests a secret or data, which no search may read.
// The siblings show that a word such as cache in the prefix does not mean data. l may be nil.
func (l *Libraries) TTLOfSiblings(key string) time.Duration {
	if l == nil || l.SiblingTTL == nil {
		return 0
	}
	ttl := l.SiblingTTL(key)
	if ttl == 0 || MatchesData(l.Data, key) || needsLockClue(key) {
		return 0
	}
	lastWord := key[len(SiblingPrefix(key)):]
	if !l.MayNameJob(lastWord) {
		return 0
	}
	return ttl
}
