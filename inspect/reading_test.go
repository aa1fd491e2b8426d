package inspect

import (
	"time"

	"dlock/inspect/dialect"
)

// when is a round trip that took no time.
func when(at time.Time) *trip { return &trip{at, at} }

// text is what a string holds.
func text(value string) *reading { return decode(dialect.Text("lock:x", value), dialect.Libraries{}) }

// odd is something that is no token, and hidden something that was not read.
func odd(kind, err string) *reading {
	r := &reading{content: foreign, err: err}
	r.recognise(dialect.Entry{Type: kind}, dialect.Libraries{})
	return r
}

func hidden(err string) *reading { return &reading{content: unread, err: err} }

// said is a report's part about keys of which samples were taken.
func said(samples map[string]sample) []asked {
	var out []asked
	for key, one := range samples {
		out = append(out, asked{key: key, sample: one})
	}
	return out
}
