package judge

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/timetext"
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

// humanAgo omits milliseconds, since a finding stays on the screen for longer.
func humanAgo(d time.Duration) string {
	if d < time.Second {
		return "<1s ago"
	}
	return timetext.Rounded(d) + " ago"
}

// until formats the end of a wait as a time of day and the time remaining.
func until(end, now time.Time) string {
	return fmt.Sprintf("until %s (%s left)", clock(end, now), timetext.Rounded(end.Sub(now)))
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
