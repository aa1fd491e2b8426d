package document

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"time"
	"unicode/utf8"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Schema is the version of the JSON output. Fields may be added under one
// number; none is renamed or changes its meaning.
const Schema = 1

// Head begins a document.
type Head struct {
	Schema int       `json:"schema"`
	At     timestamp `json:"at"`
}

// HeadAt is the head of a document about a moment.
func HeadAt(at time.Time) Head { return Head{Schema, timestamp(at)} }

// timestamp prints RFC 3339 in UTC with milliseconds.
type timestamp time.Time

func (t timestamp) MarshalJSON() ([]byte, error) { return appendTimestamp(nil, time.Time(t)), nil }

// UnmarshalJSON reads what MarshalJSON writes, also as other programs spell it.
func (t *timestamp) UnmarshalJSON(b []byte) error {
	var s string
	if json.Unmarshal(b, &s) == nil && s == "" {
		return nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05Z0700"} {
		if at, err := time.Parse(layout, strings.Replace(s, " ", "T", 1)); err == nil {
			*t = timestamp(at.Local())
			return nil
		}
	}
	return errTime
}

// Key is the two members that name a key. Of the zero Key both are null.
type Key struct {
	Value  *string `json:"key"`
	Base64 *string `json:"key_b64"`
}

// OtherLock takes the place of the [Key] of a finding if that is outside the chosen keys, since a script
// may delete each key that it gets.
type OtherLock struct {
	Other *Key `json:"other_lock,omitempty"`
}

// SubjectOf names the lock of a finding, in one of its two results.
func SubjectOf(raw string, onlyFound bool) (Key, OtherLock) {
	if onlyFound {
		return Key{}, OtherLock{new(KeyOf(raw))}
	}
	return KeyOf(raw), OtherLock{}
}

// KeyOf names a key by its raw bytes.
func KeyOf(raw string) Key {
	value, b64 := Bytes(raw)
	return Key{&value, b64}
}

// raw undoes KeyOf.
func (k Key) raw() string {
	if raw, err := base64.StdEncoding.DecodeString(valueOf(k.Base64)); k.Base64 != nil && err == nil {
		return string(raw)
	}
	return valueOf(k.Value)
}

// RawKey is the key's own bytes.
func RawKey(k Key) string { return k.raw() }

// token is a [Key] under the names that a token has.
type token struct {
	Value  *string `json:"token"`
	Base64 *string `json:"token_b64"`
}

func (t token) raw() string { return Key(t).raw() }

// Bytes returns a string that JSON can carry: the bytes themselves when
// they are valid UTF-8, else their quoted form and, beside it, their base64.
func Bytes(raw string) (value string, b64 *string) {
	if utf8.ValidString(raw) {
		return raw, nil
	}
	return string(text.ForProgram(raw)), new(base64.StdEncoding.EncodeToString([]byte(raw)))
}

// Prose is for prose that may have bytes of a server in it.
func Prose(raw string) string {
	if utf8.ValidString(raw) {
		return raw
	}
	return string(text.Clean(raw))
}

// Text is [Prose], and null for "".
func Text(raw string) *string { return OrNull(Prose(raw)) }

// Texts is a list for JSON, empty rather than null.
func Texts(raw []string) []string {
	out := make([]string, 0, len(raw))
	for _, s := range raw {
		out = append(out, Prose(s))
	}
	return out
}

// OrNull turns a zero value into null, for fields whose zero means "not known".
func OrNull[T comparable](v T) *T {
	var zero T
	if v == zero {
		return nil
	}
	return &v
}

func maybeNull[T, U any](m inspect.Maybe[T], convert func(T) U) *U {
	if !m.Known {
		return nil
	}
	return new(convert(m.Value))
}

func same[T any](v T) T { return v }

// RemainingMS is what is left of a time to live, null if that has no end or is not known.
func RemainingMS(e inspect.Expiry, now time.Time) *int64 {
	left, known := e.Remaining(now)
	if !known {
		return nil
	}
	return new(left.Milliseconds())
}
