package diagnosis

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// This file compares a resource's name with keys.

// HasName reports whether key contains name, and not just within a longer word or number: lock:order:4 has the name
// order:4, but lock:order:42 does not.
func HasName(key, name string) bool { return hasNameFrom(key, name, 0) }

// HasPrefixedName is [HasName], but ignores a match at the very start of the key.
func HasPrefixedName(key, name string) bool { return hasNameFrom(key, name, 1) }

func hasNameFrom(key, name string, first int) bool {
	if len(name) > len(key) || !strings.ContainsFunc(name, isInWord) {
		return false
	}
	for start := first; start < len(key); start++ {
		if strings.HasPrefix(key[start:], name) && isBoundary(key, start) && isBoundary(key, start+len(name)) {
			return true
		}
	}
	return false
}

// HasJoinedName reports whether a key is "lock" or "locks" followed by a name with no separator, like dogpile.cache's
// _lockNAME. NAMElock does not count, or the key "deadlock" would be taken for the lock of "dead".
func HasJoinedName(key, name string) bool {
	prefix, endsInName := strings.CutSuffix(key, name)
	if !endsInName || !isOnlyLock(prefix) || isBoundary(key, len(prefix)) {
		return false
	}
	return !continuesWord(prefix, name)
}

// continuesWord reports whether prefix and the first letters of name together spell a word such as "locks" or
// "lockout". The key "lockout:7", for example, must not be read as "lock" followed by the name "out:7".
func continuesWord(prefix, name string) bool {
	isOther := func(r rune) bool { return !unicode.IsLetter(r) }
	rest := strings.TrimLeftFunc(name, unicode.IsLetter)
	ending := strings.TrimSuffix(name, rest)
	word := strings.ToLower(strings.TrimLeftFunc(prefix, isOther) + ending)
	forms := []string{"locks", "locked", "locker", "lockers", "locking", "lockout", "lockouts"}
	return ending != "" && slices.Contains(forms, word)
}

func isInWord(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

// isBoundary reports whether the key can be cut at byte i without splitting a word, a number, a date or an IP address.
func isBoundary(key string, i int) bool {
	before, _ := utf8.DecodeLastRuneInString(key[:i])
	after, _ := utf8.DecodeRuneInString(key[i:])
	splitsWord := isInWord(before) && isInWord(after)
	return !splitsWord && !joinsDigits(key, i) && !joinsDigits(key, i-1)
}

// joinsDigits reports whether the byte at an index is punctuation between two digits, as within a date or an IP
// address.
func joinsDigits(key string, i int) bool {
	if i < 1 || i+1 >= len(key) || !strings.ContainsRune("-._", rune(key[i])) {
		return false
	}
	return unicode.IsDigit(rune(key[i-1])) && unicode.IsDigit(rune(key[i+1]))
}

// isOwnLock reports whether a key adds only "lock" or "locks" to a name, as "lock:import" does to "import". A key with
// any further word, such as "lock:crm:import", may guard another resource.
func isOwnLock(key, name string) bool {
	for start := range len(key) {
		after, hasName := strings.CutPrefix(key[start:], name)
		if hasName && isOnlyLock(key[:start]+" "+after) {
			return true
		}
	}
	return addsLockWithin(key, name)
}

// addsLockWithin reports whether a key is a name with "lock" or "locks" between two of its segments, as order:lock:4 is
// for order:4.
func addsLockWithin(key, name string) bool {
	added := len(key) - len(name)
	if added <= 0 {
		return false
	}
	for at := 1; at < len(name) && key[at-1] == name[at-1]; at++ {
		isBetweenSegments := isBoundary(name, at) && isBoundary(key, at) && isBoundary(key, at+added)
		if isBetweenSegments && key[at+added:] == name[at:] && isOnlyLock(key[at:at+added]) {
			return true
		}
	}
	return false
}

func isOnlyLock(added string) bool {
	word := strings.TrimFunc(added, func(r rune) bool { return !isInWord(r) })
	return strings.EqualFold(word, "lock") || strings.EqualFold(word, "locks")
}

// usualLockKeys returns the keys under which libraries most often store the lock of a name, such as lock:NAME.
func usualLockKeys(name string) []string {
	keys := []string{"lock:" + name, "locks:" + name, "lock:{" + name + "}", name + ":lock", name + ".lock", name + "_lock"}
	for _, key := range []string{"lock" + name, "_lock" + name} {
		if HasJoinedName(key, name) {
			keys = append(keys, key)
		}
	}
	return keys
}
