package dialect

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Some clients store the output of a random number generator as it is. Data has these forms too, so they
// neither make a key a lock nor let a release rely on the token alone.

// IsRandomFraction reports whether a value is a number between 0 and 1 with as many digits as Math.random() gives.
func IsRandomFraction(value string) bool {
	const shortest, longest = 12, 26
	value = unwrapped(value)
	if len(value) < shortest || len(value) > longest || value[1] != '.' {
		return false
	}
	n, err := strconv.ParseFloat(value, 64)
	return err == nil && 0 < n && n < 1
}

// IsGenerated reports whether a whole value has the form of a generated ID, such as a Nano ID, an ObjectId or a
// random number. It may still repeat, since a process can keep its ID, but it is neither a word nor a host's name.
func IsGenerated(value string) bool {
	const shortest = 16 // a container's name has 12 hexadecimal digits
	isOneWord := len(value) >= shortest && all(value, len(value), isAlnum)
	return isOneWord && hasRandomForm(value) || scrambled(value) || IsRandomFraction(value) || IsRawBytes(value)
}

// serializations are how values begin that Python's pickle, Java, Ruby's Marshal, PHP's igbinary and gzip write.
var serializations = []string{
	"\x80\x02", "\x80\x03", "\x80\x04", "\x80\x05", "\xac\xed", "\x04\x08", "\x00\x00", "\x1f\x8b",
}

// IsRawBytes reports whether a value has the length of a token, and is neither text nor a serialized object.
func IsRawBytes(value string) bool {
	const shortest, longest = 8, 64
	if len(value) < shortest || len(value) > longest || utf8.ValidString(value) {
		return false
	}
	return !slices.ContainsFunc(serializations, func(start string) bool { return strings.HasPrefix(value, start) })
}
