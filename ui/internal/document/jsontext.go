package document

import (
	"bytes"
	"strconv"
	"time"
)

// jsonText is JSON that is written member by member. It says what encoding/json
// makes of the same values, several times as fast, which counts where a line is
// printed for each of a million locks.
type jsonText struct {
	// deployment is that of the locks, "" unless there are several.
	deployment string

	b []byte
	// last is the last string that was found to need no escaping. A token is written several times
	// for each lock.
	last string
}

// comma separates a value from the one before it, if there is one.
func comma(b []byte) []byte {
	if n := len(b); n > 0 && b[n-1] != '{' && b[n-1] != '[' {
		return append(b, ',')
	}
	return b
}

// member begins a member of an object. Its name must need no quoting.
func member(b []byte, name string) []byte {
	b = append(comma(b), '"')
	b = append(b, name...)
	return append(b, '"', ':')
}

// begin opens an object or a list that is a member of an object, end closes it.
func (t *jsonText) begin(name string, bracket byte) { t.b = append(member(t.b, name), bracket) }
func (t *jsonText) end(bracket byte)                { t.b = append(t.b, bracket) }

// item opens an object in a list.
func (t *jsonText) item() { t.b = append(comma(t.b), '{') }

func (t *jsonText) null(name string) { t.b = append(member(t.b, name), "null"...) }

func (t *jsonText) number(name string, n int64) { t.b = strconv.AppendInt(member(t.b, name), n, 10) }

// numberOr writes null for a number that is not known.
func (t *jsonText) numberOr(name string, n int64, known bool) {
	if !known {
		t.null(name)
		return
	}
	t.number(name, n)
}

func (t *jsonText) truth(name string, yes bool) { t.b = strconv.AppendBool(member(t.b, name), yes) }

// truthIf leaves the member out if it is false.
func (t *jsonText) truthIf(name string, yes bool) {
	if yes {
		t.truth(name, true)
	}
}

// timestamp writes null for the zero time.
func (t *jsonText) timestamp(name string, at time.Time) {
	if at.IsZero() {
		t.null(name)
		return
	}
	t.b = appendTimestamp(member(t.b, name), at)
}

// prose writes text that may have bytes of a server in it.
func (t *jsonText) prose(name, s string) { t.b = quote(member(t.b, name), s) }

// proseOr writes null for "".
func (t *jsonText) proseOr(name, s string) {
	if s == "" {
		t.null(name)
		return
	}
	t.prose(name, s)
}

// raw writes bytes of a server, as two members: see Bytes.
func (t *jsonText) raw(name, nameB64, s string) {
	if s == t.last || verbatim(s) {
		t.last = s
		t.b = bare(member(t.b, name), s)
		t.null(nameB64)
		return
	}
	value, b64 := Bytes(s)
	t.prose(name, value)
	t.proseOr(nameB64, valueOf(b64))
}

func (t *jsonText) list(name string, texts []string) {
	t.begin(name, '[')
	for _, s := range texts {
		t.b = quote(comma(t.b), s)
	}
	t.end(']')
}

// verbatim reports whether a string needs no escaping in JSON.
func verbatim(s string) bool {
	for n := range len(s) {
		c := s[n]
		isPrintableASCII := ' ' <= c && c < 0x7f
		if !isPrintableASCII || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}

// quote writes a string, of which it cleans what is no UTF-8.
func quote(b []byte, s string) []byte {
	if verbatim(s) {
		return bare(b, s)
	}
	var out bytes.Buffer
	_ = Write(&out, Prose(s), false) // a string always can be
	return append(b, bytes.TrimSuffix(out.Bytes(), []byte("\n"))...)
}

// bare writes a string that needs no escaping.
func bare(b []byte, s string) []byte {
	b = append(b, '"')
	b = append(b, s...)
	return append(b, '"')
}

// appendTimestamp writes RFC 3339 in UTC with milliseconds, quoted.
func appendTimestamp(b []byte, at time.Time) []byte {
	at = at.UTC()
	b = append(b, '"')
	b = at.AppendFormat(b, time.RFC3339) // for which the library has a short way
	ms := at.Nanosecond() / int(time.Millisecond)
	b = append(b[:len(b)-len("Z")], '.', byte('0'+ms/100), byte('0'+ms/10%10), byte('0'+ms%10))
	return append(b, 'Z', '"')
}
