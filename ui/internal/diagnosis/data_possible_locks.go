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

// A guess is a key that stays, and that only its name or a random value suggests to be a lock. Most are data, so it
// is no suspect and gets no command. It is named all the same, since a dead lock can look just like that.

// guesses is what a survey of all locks knows of them.
type guesses struct {
	guessed []*Case
	// MoreGuesses says that some keys with a lock word were not checked.
	MoreGuesses bool
	// UnreadGuesses has those of them whose read has failed.
	UnreadGuesses []string
}

// isGuess is for a key that is neither a problem nor wanted by a client.
func (s *Survey) isGuess(c Case) bool {
	switch {
	case s.Asked != nil, s.beganMeanwhile(c):
		return false
	case c.Lock.Isolated() && c.isQuiet():
		// By default, redis-py's lock has no TTL, and its clients ask for it with GET.
		isUsualOfLibrary := c.Lock.Confidence == dialect.Likely && c.Lock.Habits.Endless
		return !isUsualOfLibrary && (c.Lock.Expiry.Never || s.isOnlyRead(c))
	}
	return c.hasOnlyLockWord() && (!c.FreesItself || c.isOld(c.at))
}

// isOnlyRead reports whether clients have accessed the key during a trace that has shown no attempt to acquire it.
func (s *Survey) isOnlyRead(c Case) bool {
	return wasAccessedWithin(c.Lock, s.Elapsed()) && s.isTraced() && !c.OutlastsSimilar
}

// hasOnlyLockWord reports whether a stored key is named like a lock, and neither its content nor its
// use says what it is.
func (c Case) hasOnlyLockWord() bool {
	l := c.Lock
	isStoredKey := l.State != inspect.Expired && l.Companion == nil
	if !isStoredKey || l.Sure() || l.Muted {
		return false
	}
	ends := c.Conclusion == inspect.SeemsHealthy || c.Conclusion == inspect.SeemsMeantToExpire
	return !ends && dialect.MentionsLock(l.ID.Key) && c.findingWithID(evidence.FindingDeclaredData) == nil
}

// AddUnlisted takes a read of a key that the snapshot lacks, and that the scan passed at a time.
func (s *Survey) AddUnlisted(c Case, scanned time.Time) {
	stays := !c.FreesItself || c.at.Sub(scanned) >= inspect.LongWait
	if c.hasOnlyLockWord() && stays {
		s.guessed = append(s.guessed, new(c))
	}
}

// Guesses returns the keys that may be data or locks, the likeliest lock first.
func (s *Survey) Guesses() []*Case {
	slices.SortFunc(s.guessed, func(a, b *Case) int {
		// An incident is recent, and most permanent values are old.
		youngerFirst := cmp.Compare(a.Lock.Idle.Value/time.Minute, b.Lock.Idle.Value/time.Minute)
		return cmp.Or(a.guessRank()-b.guessRank(), youngerFirst, cmp.Compare(a.Lock.ID.Key, b.Lock.ID.Key))
	})
	return s.guessed
}

// guessRank puts a lock word before a random value, and the names of lockouts and metrics last.
func (c Case) guessRank() int {
	switch {
	case c.Lock.Has(inspect.Data):
		return 2
	case !dialect.MentionsLock(c.Lock.ID.Key):
		return 1
	}
	return 0
}

// GuessLine names the first key of a few groups of guesses, or is "".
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

// unreadGuesses does not make the answer incomplete, since a healthy server can have any number of such keys.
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
