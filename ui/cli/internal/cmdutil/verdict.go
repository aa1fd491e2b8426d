package cmdutil

import (
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Recalled is one read of a lock, with what dlock why has just found about it.
type Recalled struct {
	// Lock has the evidence of the verdict if IsRestored, and is as it was read otherwise.
	Lock       *inspect.Lock
	IsRestored bool
	// Note dates the verdict. It is empty if there is none that is worse than what the read shows.
	Note text.Safe
}

// Recall adds a saved verdict to a copy of a lock. No release may be planned from the result.
func (f *Factory) Recall(verdicts agecache.Verdicts, l *inspect.Lock, now time.Time) Recalled {
	v, found := verdicts.Of(l)
	if !found || f.isExempt(l) || v.Found().Rank() >= l.Status().Rank() {
		return Recalled{Lock: l}
	}
	when := dated(v.At, now)
	message := "Found by dlock why at " + when + ". The token and its expiry are unchanged, but any waiters may have left."
	restored := v.Restore(l, string(message), "Run dlock why KEY for the present evidence and the next step.")

	key := text.Argument(l.ID.Key)
	if restored == nil {
		return Recalled{Lock: l, Note: "dlock why found a problem on " + key + " at " + when + runAgain}
	}
	note := "dlock why found " + key + " " + words.StatusWord(v.Found()) + " at " + when + "; it is still the same hold"
	return Recalled{Lock: restored, IsRestored: true, Note: note}
}

const runAgain = "; run it again to see the present state"

// WarnOfSome prints the notes of the first few keys, and counts the others after the words alsoFound.
func (f *Factory) WarnOfSome(notes map[string]text.Safe, alsoFound string) {
	const mostNamed = 3
	keys := slices.Sorted(maps.Keys(notes))
	for _, key := range keys[:min(mostNamed, len(keys))] {
		f.Warnf("%s", notes[key])
	}
	if len(keys) > mostNamed {
		f.Warnf("%s on %s", alsoFound, words.Plural(len(keys)-mostNamed, "other lock", "other locks"))
	}
}

func dated(at, now time.Time) text.Safe {
	return text.TimeOfDay(at, now, time.TimeOnly) + " (" + words.Coarse(now, at) + " ago)"
}

// isExempt reports whether this run's settings rule out an alarm, which those of the earlier run did not.
func (f *Factory) isExempt(l *inspect.Lock) bool {
	return l.Muted || l.Stated != nil || dialect.MatchesData(f.Settings.Look.Data, l.ID.Key)
}
