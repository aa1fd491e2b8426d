package output

import (
	"path/filepath"
	"time"

	"dlock/inspect/record"
	"dlock/ui/internal/text"
)

// Timestamp formats a time in a recording for display.
func Timestamp(t time.Time) text.Safe { return text.Clean(t.Format("2006-01-02 15:04:05")) }

// MissingStart says what is missing from the beginning of a recording, "" if nothing
// is.
func MissingStart(r *record.Recording) text.Safe {
	began, apart := r.Gone()
	if began.IsZero() {
		return ""
	}
	from, _ := r.Span()
	where := text.Safe("was dropped to stay within the size limit")
	if apart != "" {
		where = "belongs to " + text.Clean(filepath.Base(apart)) + ", which is not in the same directory"
	}
	return "data recorded before " + Timestamp(from) + " " + where + "; recording started at " + Timestamp(began)
}

// Overlap says for which time a recording has the events of several, "" for none.
func Overlap(r *record.Recording) text.Safe {
	from, to := r.Twice()
	if from.IsZero() {
		return ""
	}
	return "this file contains overlapping recordings, so events from " + Timestamp(from) +
		" to " + Timestamp(to) + " may be counted more than once; replay each separately"
}

// GapCause returns why a recording has a gap.
func GapCause(b record.Break) string {
	if b.Damaged {
		return "the recording cannot be read"
	}
	return "not recorded"
}
