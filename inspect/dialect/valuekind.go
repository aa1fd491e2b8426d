package dialect

import "strings"

// There are two questions about a value that is still stored. A release asks whether the next holder may write it too:
// that is [Repeats], for which doubt means yes. An alarm asks whether it is likely to be the same hold: that is
// [KindOfValue], for which the form of a random token must make no difference.

// ValueKind is what an alarm may conclude from finding the same value again. No release may rely on it.
type ValueKind uint8

const (
	// RandomValue is taken for the token of one hold, whatever becomes of its TTL.
	RandomValue ValueKind = iota
	// HolderValue names a client or a time. It is the same hold for as long as its TTL is extended before it expires.
	HolderValue
	// ConstantValue, such as 1, is what any client writes, so each new TTL may be an acquisition.
	ConstantValue
)

// KindOfValue classifies a token of a lock of this dialect.
func KindOfValue(d Dialect, token string) ValueKind {
	_, isReused := d.(interface{ reusesTokens() })
	switch {
	case !Repeats(d, token):
		return RandomValue
	case IsConstant(token):
		return ConstantValue
	case isReused || !looksRandom(token):
		return HolderValue
	}
	return RandomValue
}

// IsConstant reports whether a value has no part that names a holder or a time of day, or that chance has made.
func IsConstant(value string) bool {
	const shortestVariable = 6 // a shorter number may be a TTL or a version
	if Filler(value) || IsHashToken(value) {
		return true
	}
	isSeparator := func(r rune) bool { return r > 'z' || !isAlnum(byte(r)) } // a serialisation has other bytes
	for word := range strings.FieldsFuncSeq(value, isSeparator) {
		isNumbered := len(word) >= shortestVariable && strings.ContainsAny(word, "0123456789")
		if isNumbered || byChance(word) {
			return false
		}
	}
	if NamesHolder(strings.TrimRight(value, "=")) || IsGenerated(value) || mayBeHost(value) {
		return false
	}
	isTimeOfDay := OnlyTime(value) && strings.Contains(value, ":")
	return !isTimeOfDay && readValue("", value).Owner == ""
}

// looksRandom is [hasRandomToken] for the forms that are too short or too plain for a release. An ID is still that of a
// process if a thread or a PID may follow it, or if it is a UUID that the stricter rule has rejected.
func looksRandom(value string) bool {
	const shortestNumber = 9 // a date has eight digits
	value = strings.TrimPrefix(unwrapped(value), "-")
	if OnlyTime(value) || strings.HasPrefix(value, "arn:") || hasDashedUUID(value) {
		return false
	}
	digits := leadingDigits(value)
	beginsWithNumber := digits >= shortestNumber && digits == len(wordAt(value, 0))
	if beginsWithNumber || IsGenerated(strings.TrimRight(value, "=")) {
		return true
	}

	for at := 0; at < len(value); at++ {
		word := wordAt(value, at)
		isHost := at > 0 && strings.ContainsAny(value[at-1:at], "@]")
		at += len(word)
		rest := value[at+fractionLength(value[at:]):] // PHP's uniqid ends in a fraction
		if isRandomID(word) && !isHost && !mayNameThread(rest, partMarks+base64Marks) {
			return true
		}
	}
	return false
}

// isRandomID is false for a number, which may be a PID or a thread.
func isRandomID(word string) bool {
	const shortestHex, shortestMixed = 8, 11
	isLongHex := len(word) >= shortestHex && isHex(strings.ToLower(word), len(word))
	isLongMix := len(word) >= shortestMixed && (byChance(word) || !spoken(word))
	return leadingDigits(word) < len(word) && (isLongHex || isLongMix)
}

func hasDashedUUID(value string) bool {
	const uuidSize = 36
	for i := range len(value) {
		if uuidLength(value[i:]) == uuidSize {
			return true
		}
	}
	return false
}
