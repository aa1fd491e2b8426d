package words

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// Ends says when the lock ends, and how much of that is safe, as it
// stands after the word "ends".
func Ends(l *inspect.Lock, now time.Time) text.Safe {
	if l.State == inspect.Expired {
		return "ended"
	}
	if l.Habits.Session && dialect.ListedWhileAwaited(l.Kind) {
		return "when its holder's transaction ends"
	} else if l.Habits.Session {
		return "when its holder unlocks or disconnects"
	}
	end := l.Ends()
	s := lockdesc.TTLUntil(end, now).Text()
	d, _ := end.Remaining(now)
	switch {
	case end.Never && (dialect.KeepsKey(l.Library) || !l.OnRedis()):
		return s + " (held until released)"
	case d == 0:
		return s + onlyIf(end.Never, " (no TTL)")
	}
	s += " unless renewed"
	if !l.OnRedis() {
		return s
	}
	if l.State != inspect.Held {
		return s + onlyIf(l.Votes.Of > 1, " (longest TTL)")
	}
	if safe, ok := l.Valid(now); ok && l.Votes.Of > 1 && text.Duration(safe) != text.Duration(d) {
		s += " (valid for " + text.Duration(safe) + ")"
	}
	return s
}

// Held says since when the lock is held, as it stands after the word "held".
func Held(l *inspect.Lock, now time.Time) text.Safe {
	return lockdesc.AgeOf(l, now).Text()
}

// HeldPhrase is [Held] for a place where the word "held" does not precede it.
func HeldPhrase(l *inspect.Lock, now time.Time) text.Safe {
	return lockdesc.AgeOf(l, now).Phrase()
}

// Stats is what was seen of the lock's holds that are over.
func Stats(s *inspect.Stats) text.Safe {
	mean, ok := s.MeanHold()
	if !ok {
		return ""
	}
	const tenth = 100 * time.Millisecond // rounded as in a lane chart, which may show the same hold
	out := Plural(s.Holds, "acquisition", "acquisitions") +
		"; hold time ~" + text.Duration(mean.Round(tenth)) + " avg, " +
		text.Duration(s.Longest.Round(tenth)) + " max"
	if waits := WaitTimes(s); waits != "" {
		out += "; wait time " + waits
	}
	return out
}
