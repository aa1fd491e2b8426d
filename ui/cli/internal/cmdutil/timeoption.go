package cmdutil

import (
	"strings"
	"time"

	"dlock/inspect/record"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/playback"
	"dlock/ui/internal/text"
)

// ParseMoment parses the value of --at, and returns usual if that is empty. warning is set for a time outside
// the recording, or a time of day that several days have. An offset beyond an end means that end.
func ParseMoment(r *record.Recording, at string, usual time.Time) (t time.Time, warning text.Safe, err error) {
	if at == "" {
		return usual, "", nil
	}
	from, to := r.Span()
	place := playback.Position{Moment: from, From: from, To: to}
	if strings.HasPrefix(at, "-") {
		place.Moment = to
	}
	t, ok := place.ParseMoment(at)
	if !ok {
		return t, "", exit.Usagef("--at needs a time such as 12:30:05, 2026-03-14T12:30:05Z, +5m or -5m")
	}
	switch relative := strings.ContainsAny(at[:1], "+-"); {
	case relative:
	case t.Before(from.Truncate(time.Second)):
		warning = output.MissingStart(r)
		if warning == "" {
			warning = "nothing was recorded at " + output.Timestamp(t) +
				"; showing the start, " + output.Timestamp(from)
		}
	case t.After(to.Add(time.Second)):
		warning = "nothing was recorded at " + output.Timestamp(t) + "; showing the end, " + output.Timestamp(to)
	default:
		place.Moment = to
		if last, _ := place.ParseMoment(at); !last.Equal(t) {
			warning = "that time occurs on several days of the recording; showing the first, " +
				output.Timestamp(t) + "; add a date to select another"
		}
	}
	return t, warning, nil
}

// Moment is [ParseMoment] that prints the warning.
func (f *Factory) Moment(r *record.Recording, at string, usual time.Time) (time.Time, error) {
	t, warning, err := ParseMoment(r, at, usual)
	if warning != "" {
		f.Warnf("%s", warning)
	}
	return t, err
}
