package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/wording"
	"dlock/ui/words"
)

// hasOnlyRetries reports whether attempts in a trace are the only sign of a lock in another database.
func (s *Survey) hasOnlyRetries(db inspect.Database) bool {
	return s.Asked == nil && db.Locks == 0 && slices.Contains(s.RetriedIn, db.Number)
}

// retriedDatabases leaves the answer complete, since a healthy standby sends the same attempts.
func (s *Survey) retriedDatabases(w Writer) Gap {
	numbers := slices.Compact(slices.Sorted(slices.Values(s.RetriedIn)))
	for _, db := range s.Target.Databases {
		if db.Locks > 0 { // otherDatabases names it
			numbers = slices.DeleteFunc(numbers, func(n int) bool { return n == db.Number })
		}
	}
	if len(numbers) == 0 || s.Asked != nil {
		return Gap{}
	}
	what := words.Verb(len(numbers), "database ", "databases ") + wording.Some(numbers, 8, words.Number)
	what += ", where clients keep trying to acquire a key"
	if !s.DatabaseInURL { // the command is left out if the answer has another one
		what += " (--db " + words.Number(numbers[0]) + ")"
	}
	return Gap{What: what, Step: s.inDatabase(w, numbers[0])}
}
