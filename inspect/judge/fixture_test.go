package judge

import (
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func findingIDs(l Lock) []string {
	var ids []string
	for _, f := range l.Findings {
		ids = append(ids, f.ID)
	}
	return ids
}

func kinds(events []Event, key string) []EventKind {
	var out []EventKind
	for _, e := range events {
		if e.Key == key {
			out = append(out, e.Kind)
		}
	}
	return out
}

// when is a round trip that took no time.
func when(at time.Time) *evidence.Trip { return &evidence.Trip{Sent: at, Received: at} }

// text is what a string holds.
func text(value string) *evidence.Reading {
	return evidence.Decode(dialect.Text("lock:x", value), dialect.Libraries{})
}

// odd is something that is no token, and hidden something that was not read.
func odd(kind, err string) *evidence.Reading {
	r := &evidence.Reading{Content: evidence.Foreign, Err: err}
	r.Recognise(dialect.Entry{Type: kind}, dialect.Libraries{})
	return r
}

func hidden(err string) *evidence.Reading {
	return &evidence.Reading{Content: evidence.Unread, Err: err}
}
