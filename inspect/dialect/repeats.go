package dialect

import "strings"

// Repeats reports whether the next holder of a lock of this dialect may well
// have the same token, so that a release which compares it can hit a grant that
// nobody has looked at. Alarms use [KindOfValue] instead.
func Repeats(d Dialect, token string) bool {
	one, ok := d.(library)
	return ok && one.repeats(token)
}

// ThreadOf returns the thread ID in a token that only one thread of one client writes, or "" for any other token.
func ThreadOf(d Dialect, token string) string {
	if one, ok := d.(interface{ thread(token string) string }); ok {
		return one.thread(token)
	}
	return ""
}

// library is a dialect that says whether its tokens repeat. There is no default: a
// token that is wrongly taken for unique lets a release hit the next holder.
type library interface {
	Dialect
	repeats(token string) bool
}

// unique is embedded by a library that makes another token for each grant, or
// whose locks are never released.
type unique struct{}

func (unique) repeats(string) bool { return false }

// uniqueText is a [text] that is [unique].
type uniqueText struct {
	text
	unique
}

// repeating is embedded by a library whose next holder may have the same token.
type repeating struct{}

func (repeating) repeats(string) bool { return true }

// reusesTokens marks a library whose tokens are known to repeat, however random they look.
func (repeating) reusesTokens() {}

// repeatingText is a [text] that is [repeating].
type repeatingText struct {
	text
	repeating
}

// chosenText is a [text] whose value the application chooses: a random number or a word.
type chosenText struct{ text }

func (chosenText) repeats(token string) bool { return !hasRandomToken(token) }

// hasRandomToken reports whether a value that an application chose contains a token of a known
// random format. Names of pods, containers and instances look random, and times look unique, but a
// process may write the same at each acquisition. So may one that appends its thread or PID to a UUID.
// Some platforms name a host (celery@UUID), a task (an ARN) or a log stream ([$LATEST]UUID) with a UUID.
func hasRandomToken(value string) bool {
	const uuidSize, ulidSize = 36, 26
	if isHex(value, 40) {
		return true // the 20 random bytes that the Redis documentation recommends
	}
	if strings.HasPrefix(value, "arn:") {
		return false
	}
	for i := range len(value) {
		if !isAlnum(value[i]) || i > 0 && (isAlnum(value[i-1]) || value[i-1] == '@' || value[i-1] == ']') {
			continue
		}
		end := i
		for end < len(value) && isAlnum(value[end]) {
			end++
		}
		word := value[i:end]
		_, _, isUUID1 := uuid1(word)
		isULID := len(word) == ulidSize && word[0] == '0' && word == strings.ToUpper(word) && !strings.ContainsAny(word, "ILOU")
		rest, marks := value[end:], partMarks+base64Marks
		switch {
		case end-i == 8 && i+uuidSize <= len(value) && isUUID(strings.ToLower(value[i:i+uuidSize])):
			rest = value[i+uuidSize:]
		case isUUID1, isUUID4Hex(word), isULID:
		case scrambled(word):
			marks = partMarks // the others may be inside such a token
		default:
			continue
		}
		if strings.Contains(strings.ToLower(rest), "thread") {
			return false // the value describes a process, so a later ID may be that of its host
		}
		if !mayNameThread(rest, marks) {
			return true
		}
	}
	return false
}

// The characters that join the parts of a value.
const (
	partMarks   = ":|#.,; "
	base64Marks = "-_+/"
)

// mayNameThread reports whether the text after a random ID may be a thread or a PID, which makes the ID that of
// a process. A thread can have any name, so this is true of all but @host, a time and the other fields of a record.
func mayNameThread(rest, marks string) bool {
	isNumber := len(rest) > 1 && !isAlnum(rest[0]) && isDigits(rest[1:])
	if isNumber {
		return true
	}
	part := strings.TrimLeft(rest, marks)
	if part == "" || part == rest {
		return false
	}
	_, timeLength, _ := timeAt(part)
	return timeLength == 0 && !strings.Contains(part, "=")
}
