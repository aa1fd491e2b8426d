// Package playback has the position in a recording, for the live view and for commands.
package playback

import (
	"strings"
	"time"

	"dlock/lockcore/typed"
)

// Position is where the player of a recording stands.
type Position struct {
	// Moment is the time that is shown. From and To are the recording's ends, of which the second may grow.
	Moment, From, To time.Time
	// Began is when the recording began if the part before From is gone, and else zero.
	Began time.Time
	// Following says that the newest snapshot is shown. It counts as playing.
	Playing, Following bool
	Speed              float64
}

// ParseMoment reads a time of day, a full date and time as RFC 3339 or dlock itself
// writes it, or a distance from Moment such as +30s and -2m. ok is false for anything
// else. The ends are "start" and "end". A time of day is that of the day of Moment,
// or of the day before or after where the recording has it only then.
func (p Position) ParseMoment(s string) (at time.Time, ok bool) {
	switch s {
	case "start":
		return p.From, true
	case "end":
		return p.To, true
	}
	if strings.HasPrefix(s, "+") || strings.HasPrefix(s, "-") {
		d, err := typed.Duration(s)
		return p.Moment.Add(d), err == nil
	}
	if t, err := time.Parse(time.RFC3339, s); err == nil {
		return t, true
	}
	for _, form := range []string{"2006-01-02 15:04:05", "2006-01-02 15:04", "2006-01-02T15:04:05"} {
		if t, err := time.ParseInLocation(form, s, p.From.Location()); err == nil {
			return t, true
		}
	}
	for _, form := range []string{"15:04:05", "15:04"} {
		if t, err := time.ParseInLocation(form, s, p.From.Location()); err == nil {
			return p.onDay(t), true
		}
	}
	return time.Time{}, false
}

// onDay is a time of day in the recording, as near to Moment's day as there is one.
func (p Position) onDay(t time.Time) time.Time {
	day := p.Moment.In(p.From.Location())
	if day.Before(p.From) || day.After(p.To) {
		day = p.From
	}
	on := func(days int) time.Time {
		y, m, d := day.Date()
		return time.Date(y, m, d+days, t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), day.Location())
	}
	for _, days := range []int{0, 1, -1} {
		if at := on(days); !at.Before(p.From.Truncate(time.Second)) && !at.After(p.To) {
			return at
		}
	}
	return on(0)
}
