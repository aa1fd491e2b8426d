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
		if e := (inspect.Event{Kind: kind, Text: said}); !e.Hot() {
			_, said, _ = strings.Cut(said, "; ") // by whom stands beside it
		}
	}
	return Join(": ", Prose(string(kind)), text.CleanMax(said, 300))
}
