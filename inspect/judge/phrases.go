package judge

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"dlock/inspect/dialect"
)

func list(names []string) string { return enumerate(names, " and ") }

// either joins alternatives.
func either(names []string) string { return enumerate(names, " or ") }

func enumerate(names []string, word string) string {
	last := len(names) - 1
	if last < 1 {
		return cmp.Or(strings.Join(names, ""), "no node")
	}
	return strings.Join(names[:last], ", ") + word + names[last]
}

func plural(n int, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// human formats a duration with a precision that suits its size: 250ms, 1.5s, 8m09s.
func human(d time.Duration) string {
	switch {
	case d < time.Second:
		return d.Round(time.Millisecond).String()
	case d < 10*time.Second:
		return d.Round(100 * time.Millisecond).String()
	default:
		text := d.Round(time.Second).String()
		if strings.HasSuffix(text, "m0s") {
			text = strings.TrimSuffix(text, "0s")
		}
		if strings.HasSuffix(text, "h0m") {
			text = strings.TrimSuffix(text, "0m")
		}
		// 8m09s, as on the screens.
		if i := len(text) - 2; i > 0 && text[i-1] > '9' {
			text = text[:i] + "0" + text[i:]
		}
		return text
	}
}

// humanBound is [human] rounded up, for an upper bound.
func humanBound(d time.Duration) string {
	unit := time.Second
	if d < time.Second {
		unit = time.Millisecond
	} else if d < 10*time.Second {
		unit = 100 * time.Millisecond
	}
	return human(max(d, (d + unit - 1).Truncate(unit))) // the sum can overflow
}

// humanAgo omits milliseconds, since a finding stays on the screen for longer.
func humanAgo(d time.Duration) string {
	if d < time.Second {
		return "<1s ago"
	}
	return human(d) + " ago"
}

// millis formats a duration to the millisecond, or finer if it is short.
func millis(d time.Duration) string {
	if d < 10*time.Millisecond {
		return d.Round(10 * time.Microsecond).String()
	}
	return d.Round(time.Millisecond).String()
}

// until formats the end of a wait as a time of day and the time remaining.
func until(end, now time.Time) string {
	return fmt.Sprintf("until %s (%s left)", clock(end, now), human(end.Sub(now)))
}

// clock formats a future time. Unlike a remaining time, that stays true until the finding is recomputed.
func clock(at, now time.Time) string {
	if at.Sub(now) >= 12*time.Hour {
		return at.Format("Jan 2 15:04")
	}
	return at.Format(time.TimeOnly)
}

// clip prepares text from a server for use in a sentence: no final period, and at most 200 bytes.
func clip(s string) string {
	const most = 200
	s = strings.TrimRight(s, ". \r\n")
	if len(s) > most {
		s = s[:most] + "…"
	}
	return s
}

// libraryPhrase names the lock's library in a sentence about what that library does.
func (l *Lock) libraryPhrase() string {
	if l.Confidence == dialect.Possible && l.Library != dialect.Dlock {
		return l.Library + " (assumed)"
	}
	return l.Library
}
