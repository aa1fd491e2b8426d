package dialect

import (
	"strconv"
	"strings"
)

// shape classifies a key's value, regardless of library.
type shape uint8

const (
	shapeUnread       shape = iota
	shapeToken              // random, or names a process: only its holder would write it
	shapeMarker             // only marks the key as present: 1, locked, a time, a name
	shapeOff                // a negative: 0, false, done
	shapeRecord             // a document, a path, a text, a collection
	shapeHolderRecord       // a JSON object with a holder or a timestamp
)

// maxCustomToken bounds the length in bytes of the tokens that applications generate.
const maxCustomToken = 128

func shapeOf(c Clues) shape {
	e := c.Entry
	d := c.Decoded
	switch {
	case e.Type != "" && e.Type != "string":
		if c.Process && d.Library == Unknown {
			return shapeToken // each member names a process, see [unknownHolders]
		}
		return shapeRecord
	case !e.HasValue:
		return shapeUnread
	}

	v := strings.Trim(e.Value, `"`)
	switch strings.ToLower(v[:min(len(v), 12)]) {
	case "0", "false", "no", "off", "done", "free", "open", "unlocked", "released", "disabled",
		"none", "null", "b:0;", "i:0;":
		return shapeOff
	}

	_, notNumber := strconv.ParseFloat(v, 64)
	switch {
	case v == "" || notNumber == nil:
		return shapeMarker
	case v[0] == '{' && c.Signed:
		return shapeHolderRecord
	case isHex(v, 64) && d.Library == Unknown:
		return shapeMarker // a digest more often than a token
	case len(v) > maxCustomToken, isDocumentOrURL(v):
		return shapeRecord
	case c.Process, d.Library != Unknown, len(d.Candidates) > 0:
		return shapeToken
	case !isText(v):
		return shapeMarker // as a rule a serialised True or 1
	case hasRandomForm(v):
		return shapeToken
	case v[0] == '/', strings.Count(v, " ") > 2, strings.HasSuffix(v, "}"):
		return shapeRecord
	case looksUnique(v) && !strings.ContainsAny(v, " @."):
		return shapeToken
	case len(v) >= 36 && (isUUID(v[:36]) || isUUID(v[len(v)-36:])):
		return shapeToken
	default:
		return shapeMarker
	}
}

// isDocumentOrURL reports JSON, XML, a JWT or a URL. v must not be empty.
func isDocumentOrURL(v string) bool {
	isMarkup := strings.ContainsAny(v[:1], "{[<") && isText(v)
	return isMarkup || strings.HasPrefix(v, "eyJ") || strings.Contains(v, "://")
}

// hasRandomForm reports whether a value is random by its alphabet and length. Unlike [looksUnique] it
// does not depend on where chance has put the digits, so that all keys of one application get the same
// class.
func hasRandomForm(v string) bool {
	const shortestHex, shortestMixed = 10, 16
	if strings.ContainsAny(v, " @.") {
		return false
	}
	for at := 0; at < len(v) && v[0] != '/'; at++ {
		word := wordAt(v, at)
		isLongHex := len(word) >= shortestHex && isHex(word, len(word))
		if isLongHex || len(word) >= shortestMixed && byChance(word) {
			return true
		}
		at += len(word)
	}
	return scrambled(strings.TrimRight(v, "="))
}

// isQuantity reports a number that is more likely a count or a measurement than the marker 1, a time or a PID.
func isQuantity(v string) bool {
	const pidLeast = 300 // below are a system's own processes
	n := leadingDigits(v)
	if n == 0 || n > 9 || n+fractionLength(v[n:]) < len(v) {
		return false
	}
	whole, _ := strconv.Atoi(v[:n])
	return n < len(v) || whole != 1 && whole < pidLeast
}

// isPlainNumber reports a number that is neither the marker 1 nor long enough for a time or a token.
func isPlainNumber(v string) bool {
	v = strings.TrimPrefix(unwrapped(v), "-")
	shortInteger := len(v) <= 9 && isDigits(v)
	return v != "1" && (shortInteger || isAmount(v))
}

// isAmount reports a price or a rate: 19.99, $20, 19,99 EUR, 4.5%. A time has more digits.
func isAmount(v string) bool {
	v = strings.Trim(v, `"`)
	number := strings.Trim(v, "$€£¥% ")
	for _, code := range [...]string{"USD", "EUR", "GBP", "JPY", "CNY", "INR", "CHF"} {
		number = strings.TrimSpace(strings.TrimSuffix(strings.TrimPrefix(number, code), code))
	}

	n := leadingDigits(number)
	if n == 0 || n > 9 {
		return false
	}
	if n == len(number) {
		return number != v
	}
	return (number[n] == '.' || number[n] == ',') && n+1+leadingDigits(number[n+1:]) == len(number)
}

// isService reports a host with a port that servers commonly have, which is no host:pid.
func isService(v string) bool {
	switch _, port, _ := strings.Cut(v, ":"); port {
	case "80", "443", "3000", "3306", "5000", "5432", "6379", "8000", "8080", "8081", "8443", "9000", "9090", "50051":
		return true
	}
	return false
}

// looksUnique reports a value that looks random: binary data, a long number such as a timestamp, or
// letters and digits mixed as in a hash. It only helps to classify a key; [Repeats] says whether
// the next holder writes another value.
func looksUnique(token string) bool {
	const (
		binaryLeast  = 8  // bytes
		numberLeast  = 10 // digits in a row
		mixedLeast   = 12 // letters and digits in a row
		changesLeast = 4  // from letter to digit or back in them
	)
	if !legible(token) {
		return len(token) >= binaryLeast
	}

	digits := 0
	run := 0
	changes := 0
	var before byte
	for _, c := range []byte(token) {
		if c == '-' || c == '_' {
			continue // random tokens contain them too
		}
		if !isAlnum(c) {
			digits = 0
			run = 0
			changes = 0
			continue
		}

		if run > 0 && isDigit(c) != isDigit(before) {
			changes++
		}
		before = c
		digits++
		if !isDigit(c) {
			digits = 0
		}
		run++
		if digits >= numberLeast || run >= mixedLeast && changes >= changesLeast {
			return true
		}
	}
	return false
}
