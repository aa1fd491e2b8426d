package words

import (
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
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
		return "≤ " + bound(d)
	}
	return text.Duration(d)
}

// HowEnded says how a recorded hold ended, from the kind and the text of the event
// that ended it. Without a kind the hold outlived the recording.
func HowEnded(kind inspect.EventKind, said string) text.Safe {
	e := inspect.Event{Kind: kind, Text: said}
	switch kind {
	case "":
		return "still held at the end"
	case inspect.Gap:
		return "unknown (gap in the recording)"
	case inspect.Operator:
		return "force-released"
	case inspect.WentSplit:
		said = "" // the findings say between whom
	case inspect.HandedOver:
		if !e.Hot() {
			_, said, _ = strings.Cut(said, "; ") // by whom stands beside it
		}
	}
	name, clauses, late := LiveEventName(kind), strings.Split(said, "; "), text.Safe("")
	// "The last 9s" has no meaning in a report, which is read later.
	if within, ok := strings.CutPrefix(clauses[0], "at some time in the last "); ok {
		clauses, late = clauses[1:], "(noticed up to "+Prose(within)+" later)"
	}
	switch last := len(clauses) - 1; {
	case last < 0:
	case e.Forgotten():
		name = Lost + " when " + Prose(strings.TrimSuffix(clauses[last], " came back without it")) + " restarted"
		clauses[last] = "the holder may still be running"
	case e.PossiblyEvicted():
		name = Evicted
	}
	return Join(": ", Join(" ", name, late), text.CleanMax(liveEventText.Replace(strings.Join(clauses, "; ")), 300))
}
