package recipe

import (
	"encoding/hex"
	"unicode/utf8"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Unrecognised is the sample of a name that has keys, but no lock that dlock knows. Package
// ensemble decides whether that is a free lock or an unknown one.
func Unrecognised(why string) evidence.Sample {
	return evidence.Sample{Presence: evidence.Absent, Reading: &evidence.Reading{Err: why}}
}

// Unnamed decodes a lock of an unknown program.
func Unnamed(kind string) dialect.Decoded {
	return dialect.Decoded{Library: dialect.Unknown, Confidence: dialect.Likely, Kind: kind}
}

// Patroni decodes the leader key of Patroni, in any namespace.
func Patroni() dialect.Decoded {
	return dialect.Decoded{Library: "patroni", Confidence: dialect.Likely, Kind: dialect.Election}
}

// Doubt marks a listing as a possible lock, which raises no alarm. why is a clause.
// The listing must have its refusal, whose advice is safe only for a lock.
func Doubt(l *evidence.Listing, why string) {
	l.Refusal = "this key may be data, so first check how the application uses it. If it is a lock, " + l.Refusal
	l.Remarks = []evidence.Remark{{
		ID:       evidence.FindingPerhaps,
		Severity: evidence.Low,
		Text:     "This key is a possible lock: " + why + ".",
		Advice:   "Check how the application uses this key.",
	}}
}

// Printable returns a binary UUID in hex, and any other value as it is.
func Printable(value []byte) []byte {
	if len(value) == 16 && !utf8.Valid(value) {
		return hex.AppendEncode(nil, value)
	}
	return value
}
