package cmdutil

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/agecache"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
	"dlock/ui/words"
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
	when := wording.TimeOfDay(v.At, now, time.TimeOnly) + " (" + words.Coarse(now, v.At) + " ago)"
	message := "Found by dlock why at " + when + ". The token and its expiry are unchanged, but any waiters may have left."
	restored := v.Restore(l, string(message), "Run dlock why KEY for the present evidence and the next step.")

	note := "dlock why found " + text.Argument(l.ID.Key) + " " + words.StatusWord(v.Found()) + " at " + when
	if restored == nil {
		return Recalled{Lock: l, Note: note + "; one read cannot confirm that, so run it again"}
	}
	return Recalled{Lock: restored, IsRestored: true, Note: note + "; it is still the same hold"}
}

// isExempt reports whether this run's settings rule out an alarm, which those of the earlier run did not.
func (f *Factory) isExempt(l *inspect.Lock) bool {
	return l.Muted || dialect.MatchesAny(f.Settings.Look.Data, l.ID.Key)
}
