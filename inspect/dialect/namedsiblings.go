package dialect

import (
	"strings"
	"time"
	"unicode"
)

// Locks for each tenant or partner differ by a word, and not by an ID: push-acme and push-globex. The locks of unrelated jobs
// differ in the same way, so such named siblings share no statistics and raise no alarm. They only point to a suspect.

// SiblingPrefix returns a name without its last word. It is "" if the rest is only a namespace, such as app: or laravel_cache_:.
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

// ttlOfSiblings is 0 for a key whose last word suggests data or a secret, so that no search reads it.
func (l *Libraries) ttlOfSiblings(key string) time.Duration {
	if l == nil || l.SiblingTTL == nil {
		return 0
	}
	ttl := l.SiblingTTL(key)
	if ttl == 0 || MatchesAny(l.Data, key) || !l.MayNameJob(key[len(SiblingPrefix(key)):]) {
		return 0
	}
	return ttl
}

// OutlastsSiblings reports whether clients release a key's named siblings within seconds, while by their TTL this one was
// already a minute old when it was first read. clues is called only for a key that has such siblings.
func (l *Libraries) OutlastsSiblings(key string, clues func() Clues) bool {
	ttl := l.ttlOfSiblings(key)
	if ttl == 0 {
		return false
	}
	c := clues()
	return c.Life <= ttl-time.Minute && StoresRandomToken(c)
}
