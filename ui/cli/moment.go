package cli

import (
	"path/filepath"
	"strings"
	"time"

	"dlock/inspect/record"
	"dlock/ui/text"
	"dlock/ui/tui"
)

// momentIn reads a moment of a recording. Without one it is the usual one. A time
// of day at which nothing was recorded is told, since what is shown for it was
// not so then, and so is the day where several have it; a distance beyond an end is
// that end.
func momentIn(r *record.Recording, at string, usual time.Time) (t time.Time, told text.Safe, err error) {
	if at == "" {
		return usual, "", nil
	}
	from, to := r.Span()
	place := tui.Position{Moment: from, From: from, To: to}
	if strings.HasPrefix(at, "-") {
		place.Moment = to
	}
	t, ok := place.ParseMoment(at)
	if !ok {
		return t, "", usage("--at needs a time such as 12:30:05, 2026-03-14T12:30:05Z, +5m or -5m")
	}
	switch relative := strings.ContainsAny(at[:1], "+-"); {
	case relative:
	case t.Before(from.Truncate(time.Second)):
		if told = goneText(r); told == "" {
			told = "nothing was recorded at " + momentText(t) + "; this is the beginning, " + momentText(from)
		}
	case t.After(to.Add(time.Second)):
		told = "nothing was recorded at " + momentText(t) + " any more; this is the end, " + momentText(to)
	default:
		place.Moment = to
		if last, _ := place.ParseMoment(at); !last.Equal(t) {
			told = "several days of the recording have that time, and this is the first, " + momentText(t) + "; with a date it is another"
		}
	}
	return t, told, nil
}

// moment is momentIn for a command that prints.
func (p *program) moment(r *record.Recording, at string, usual time.Time) (time.Time, error) {
	t, told, err := momentIn(r, at, usual)
	if told != "" {
		p.say("%s", told)
	}
	return t, err
}

// momentText is a moment of a recording, for a person.
func momentText(t time.Time) text.Safe { return text.Clean(t.Format("2006-01-02 15:04:05")) }

// goneText says what is missing from the beginning of a recording, "" if nothing
// is.
func goneText(r *record.Recording) text.Safe {
	began, apart := r.Gone()
	if began.IsZero() {
		return ""
	}
	from, _ := r.Span()
	where := text.Safe("was dropped to make room")
	if apart != "" {
		where = "would be in " + text.Clean(filepath.Base(apart)) + ", which is not beside it"
	}
	return "what was recorded before " + momentText(from) + " " + where + "; it began at " + momentText(began)
}

// twiceText says for which time a recording has the events of several, "" for none.
func twiceText(r *record.Recording) text.Safe {
	from, to := r.Twice()
	if from.IsZero() {
		return ""
	}
	return "several recordings of the same time are in this one, so what happened from " + momentText(from) + " to " + momentText(to) + " may be counted more than once; look at each by itself"
}
