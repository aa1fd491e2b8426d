package diagnosis

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A guess is a long-lived key that looks like a lock only by its name or by a random value. Most such keys are data, so
// a guess is not a suspect, and the answer suggests no command for it. The answer still names it, since a dead holder's
// lock can look the same.

// guesses is the part of a [Survey] that has its guesses. It stays empty if the user has named a key.
type guesses struct {
	guessed []*Case
	// MoreGuesses says that the list of guesses may be incomplete, since dlock has not read every key with a lock word.
	MoreGuesses bool
	// UnreadGuesses has the keys that have a lock word in their name, and that dlock was unable to read.
	UnreadGuesses []string
}

// isGuess reports whether a key is a guess. The caller has already checked that the key's [Class] is neither Problem
// nor Suspect.
func (s *Survey) isGuess(c Case) bool {
	switch {
	case s.Asked != nil, s.beganMeanwhile(c):
		return false
	case c.Lock.Isolated() && c.isQuiet():
		// A key that has no TTL, or that clients only read, is normally a guess. A likely redis-py lock is the
		// exception: by default that library sets no TTL, and its clients check the lock with GET.
		isUsualOfLibrary := c.Lock.Confidence == dialect.Likely && c.Lock.Habits.Endless
		return !isUsualOfLibrary && (c.Lock.Expiry.Never || s.isOnlyRead(c))
	}
	return c.hasOnlyLockWord() && (!c.FreesItself || c.isOld(c.at))
}

// isOnlyRead reports whether clients have accessed the key during a trace that has shown no attempt to acquire it.
func (s *Survey) isOnlyRead(c Case) bool {
	return wasAccessedWithin(c.Lock, s.Elapsed()) && s.isTraced() && !c.OutlastsSimilar
}

// hasOnlyLockWord reports whether a key exists and is named like a lock, while neither its content nor its use shows
// whether it is a lock or data.
func (c Case) hasOnlyLockWord() bool {
	l := c.Lock
	isStoredKey := l.State != inspect.Expired && l.Companion == nil
	if !isStoredKey || l.IsCertain() || l.Muted {
		return false
	}
	ends := c.Conclusion == inspect.SeemsHealthy || c.Conclusion == inspect.SeemsMeantToExpire
	return !ends && dialect.MentionsLock(l.ID.Key) && c.findingWithID(evidence.FindingDeclaredData) == nil
}

// AddUnlisted takes a key that the scan has seen, but that polling does not list as a lock. It adds the key to
// [Survey.Guesses] if its name has a word such as "lock", unless the key expires soon and was found only seconds ago.
// scanned is when the scan first saw its name.
func (s *Survey) AddUnlisted(c Case, scanned time.Time) {
	stays := !c.FreesItself || c.at.Sub(scanned) >= inspect.LongWait
	if c.hasOnlyLockWord() && stays {
		s.guessed = append(s.guessed, new(c))
	}
}

// Guesses returns the keys that may be data or locks, the likeliest lock first.
func (s *Survey) Guesses() []*Case {
	slices.SortFunc(s.guessed, func(a, b *Case) int {
		// A recently used key is the likelier lock, since an incident is recent and most permanent data is old.
		youngerFirst := cmp.Compare(a.Lock.Idle.Value/time.Minute, b.Lock.Idle.Value/time.Minute)
		return cmp.Or(a.guessRank()-b.guessRank(), youngerFirst, cmp.Compare(a.Lock.ID.Key, b.Lock.ID.Key))
	})
	return s.guessed
}

// guessRank orders the guesses; a lower rank means a likelier lock. Keys with a lock word in their name come first,
// then keys whose only sign of a lock is a random value, and last keys that are named like data.
func (c Case) guessRank() int {
	switch {
	case c.Lock.Has(inspect.Data):
		return 2
	case !dialect.MentionsLock(c.Lock.ID.Key):
		return 1
	}
	return 0
}

// GuessLine is a line such as "Possible locks: import_lock, job:1 +4." It names one key for each of the first few
// groups in [Survey.Guesses], and is "" if there are none.
func (s *Survey) GuessLine(v words.Voice) text.Safe {
	const mostNamed = 4
	if len(s.guessed) == 0 {
		return ""
	}
	sets := s.Alike(s.Guesses())
	unnamed := len(s.guessed)
	var names text.Safe
	for _, set := range sets[:min(len(sets), mostNamed)] {
		names = words.Join(", ", names, v.Key(set[0].Lock.ID.Key))
		if len(set) > 1 {
			names += " +" + text.Count(len(set)-1)
		}
		unnamed -= len(set)
	}
	if unnamed > 0 {
		names += " and " + text.Count(unnamed) + " more (see -o json)"
	}
	return "Possible " + words.Verb(len(s.guessed), "lock", "locks") + ": " + names + "."
}

// unreadGuesses is the gap about the keys that are named like locks, but were not read. It sets no Cause; otherwise
// dlock why would exit with 8 on a healthy server that merely has many such keys.
func (s *Survey) unreadGuesses(w Writer) Gap {
	const mostNamed = 3
	switch {
	case len(s.UnreadGuesses) > 0:
		names := text.Some(s.UnreadGuesses, mostNamed, w.Voice.Key)
		return Gap{What: "keys that are named like locks and could not be read (" + names + ")"}
	case s.MoreGuesses:
		return Gap{What: "some of the many keys that are named like locks (give their glob)"}
	}
	return Gap{}
}
