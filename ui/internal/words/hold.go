package words

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Lasted is how long a recorded hold lasted, marked if it was longer or shorter than
// was seen.
func Lasted(d time.Duration, longer, shorter bool) text.Safe {
	switch {
	case longer && shorter:
		return "about " + text.Duration(d)
	case longer:
		return "≥ " + text.Duration(d)
	case shorter:
		return "≤ " + text.Bound(d)
	}
	return text.Duration(d)
}

// HoldOutcome says how a recorded hold ended, from the event that ended it. Without a kind
// the hold outlived the recording.
func HoldOutcome(e *inspect.Event) text.Safe {
	r := e.Why()
	name := LiveEventName(e.Kind)
	rest := remarks(r)
	switch {
	case e.Kind == "":
		return "still held at the end"
	case e.Kind == inspect.Gap:
		return "unknown (gap in the recording)"
	case e.Kind == inspect.Operator:
		return "force-released"
	case e.Kind == inspect.WentSplit:
		return name // the findings say between whom
	case e.Hot():
		rest = "hot: " + hotEvent
	case e.Forgotten():
		name = Lost + onlyIf(r.Has(inspect.CauseUnconfirmed), "?") + " " + lostWhen(r)
		rest = Join("; ", rest, stillRunning(1))
	case e.PossiblyEvicted():
		name = Lost + onlyIf(!e.CertainlyEvicted(), "?")
		rest = Join("; ", rest, evicted(e.CertainlyEvicted()), stillRunning(1))
	case r.Has(inspect.CauseMaybeRenewed):
		rest = "or renewed at the last moment"
	case r.Has(inspect.CauseAfterExpiry):
		rest = "its TTL expired" + onlyIf(e.Retaken(), ", so "+stillRunning(1))
	}
	// "The last 9s" has no meaning in a report, which is read later.
	return Join(": ", Join(" ", name, onlyIf(r.Unseen > 0, "(noticed up to "+text.Rounded(r.Unseen)+" later)")), rest)
}
