package words

import (
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
)

func recognised(l *inspect.Lock) bool { return l.Library != "" && l.Library != dialect.Unknown }

func guessed(l *inspect.Lock) bool {
	return l.Confidence == dialect.Possible && l.Library != dialect.Dlock
}

// Kind is what kind of lock it is and how it is stored, as parts for [Join].
func Kind(l *inspect.Lock) []text.Safe {
	parts := []text.Safe{Join(" ", Prose(l.Library), Prose(l.Kind), onlyIf(guessed(l), "(unconfirmed)"))}
	if !recognised(l) {
		parts[0] = "unknown" + onlyIf(!l.OnRedis(), " ("+Join(" ", Store(l), Prose(l.Kind), "lock")+")")
	}
	if l.Shared {
		parts[0] += ", may be shared"
	}
	if l.Type != "" {
		parts = append(parts, "type "+Prose(l.Type))
	}
	if l.ID.DB != 0 {
		parts = append(parts, "database "+Number(l.ID.DB))
	}
	return parts
}

// Doubt says how certain it is what library this is, "" if it is certain or
// nothing is known.
func Doubt(l *inspect.Lock) text.Safe {
	switch {
	case len(l.Candidates) > 1 && (!recognised(l) || guessed(l)):
		return "the value format matches " + Either(l.Candidates)
	case len(l.Candidates) > 1:
		return "likely " + Prose(l.Library) + "; the value format matches " + Either(l.Candidates)
	case !recognised(l) || l.Library == dialect.Dlock:
		return ""
	case !l.OnRedis():
		return onlyIf(l.Confidence != dialect.Certain, "based only on its key, which other programs may also use")
	case l.Confidence == dialect.Possible:
		return "possibly " + Prose(l.Library) + ", based only on the value format"
	case l.Confidence == dialect.Likely:
		return "likely " + Prose(l.Library) + ", based on the key's format"
	default:
		return ""
	}
}

// Habits is what a library does that one should reckon with.
func Habits(h dialect.Habits) text.Safe {
	var parts []text.Safe
	if h.Renews > 0 {
		parts = append(parts, "renews every "+text.Duration(h.Renews)+" while the holder is alive")
	}
	if h.Endless {
		parts = append(parts, "sets no TTL by design")
	}
	if h.Recreates {
		parts = append(parts, "recreates a deleted lock on the next renewal")
	}
	if h.Careless {
		parts = append(parts, "releases without checking the holder")
	}
	if h.Enqueued {
		parts = append(parts, "locks on enqueue, so the holder may not be running")
	}
	if h.Lingers {
		parts = append(parts, "keeps the key after the work is done, by design")
	}
	return Join("; ", parts...)
}
