package holder

import (
	"time"

	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// State is what the command says of a holder, as scripts read it.
type State string

// The states.
const (
	Alive   State = "alive"   // exit code 0 with output
	Gone    State = "gone"    // exit code 0 without
	Unknown State = "unknown" // anything else
)

// Answer is the result of one holder command. The zero Answer means that none was run.
type Answer struct {
	State State
	// Said is the first line of the output, or why nothing is known. It is not cleaned.
	Said string
	// At is when the command was started, so that an answer is never older than it seems.
	At time.Time
}

// Verdict is the answer in a few words.
func (a Answer) Verdict() text.Safe {
	switch a.State {
	case Alive:
		return "the holder is ALIVE"
	case Gone:
		return "the holder is GONE"
	}
	return "the holder's status is unknown"
}

// Age is how old the answer is, in brackets.
func (a Answer) Age(now time.Time) text.Safe { return "(" + words.Coarse(now, a.At) + " ago)" }

// Ground is what the verdict rests on.
func (a Answer) Ground() text.Safe {
	if a.State == Gone {
		return "the command found nothing"
	}
	return text.CleanMax(a.Said, 300)
}

// Text is the whole answer.
func (a Answer) Text(now time.Time) text.Safe {
	return a.Verdict() + " " + a.Age(now) + ": " + a.Ground()
}
