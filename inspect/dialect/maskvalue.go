package dialect

import (
	"slices"
	"strings"

	"dlock/lockcore/metrics/group"
)

// This file decides which values and names of clients are plain text, so that others may read them.

// isPlainName reports whether others may read the name of a holder or a client. It is plain text, which may begin as
// 4711@web-3 or celery@web-3 does, and has no random part other than a UUID or one of a host's name.
func isPlainName(name string) bool {
	name = withoutUser(name)
	if group.PlainLength(name) < len(name) {
		return false
	}
	for word := range longWords(name) {
		if !isMaskAt(name, word.from) && isUnexplained(word.of(name)) {
			return false
		}
	}
	return true
}

// withoutUser replaces the @ after a process or a user. One before a domain may be that of an email address.
func withoutUser(name string) string {
	user, host, hasUser := strings.Cut(name, "@")
	if !hasUser {
		return name
	}
	isProcess := leadingDigits(user) == len(user) || roleWords.has(user)
	isLocalUser := wordAt(user, 0) == user && !strings.Contains(host, ".")
	if isProcess || isLocalUser {
		return user + " " + host
	}
	return name
}

// isPlainValue begins with the usual token, which is quick to tell.
func isPlainValue(value string) bool {
	return isUUID(value) || isPlainName(unwrapped(value)) || Filler(value) || OnlyTime(value)
}

// isUnexplained reports whether one of [longWords] is random, and is no UUID, time or host.
func isUnexplained(word string) bool {
	const dashedUUID, digest = 36, 32
	switch {
	case isPlainWords(word), uuidLength(word) == dashedUUID, isBareUUID(word):
		return false
	case isHex(word, len(word)) && len(word) >= digest:
		return true
	case len(randomSpans(word)) == 0:
		return false
	}

	pieces := strings.FieldsFunc(word, isWordMark)
	isDigest := func(piece string) bool { return uuidLength(piece) > 0 && !isBareUUID(piece) }
	if slices.ContainsFunc(pieces, isDigest) {
		return true
	}
	for i, piece := range pieces {
		const instanceDigits = 17
		isInstance := i > 0 && pieces[i-1] == "i" && isHex(piece, instanceDigits) // of EC2
		if !isInstance && !mayBeOfHost(piece) {
			return !LockForm(word)
		}
	}
	return false
}

// isBareUUID reports a UUID without dashes. Its version tells it from a key of 32 hexadecimal digits.
func isBareUUID(word string) bool {
	if uuidLength(word) != len(word) {
		return false
	}
	word = strings.ToLower(word)
	_, _, isUUID1 := uuid1(word)
	return isUUID1 || isUUID4Hex(word)
}

// mayBeOfHost reports a word, or a piece as short as those that are generated for pods and containers.
func mayBeOfHost(piece string) bool {
	const longestGenerated = 12
	if len(piece) <= longestGenerated && piece == strings.ToLower(piece) {
		return true
	}
	return isBareUUID(piece) || all(piece, len(piece), isLetter) && readsAsWords(piece) && !mayBeSessionID(piece)
}
