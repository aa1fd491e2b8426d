package diagnosis

import (
	"cmp"
	"slices"
	"strconv"

	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// This file words what was not seen in a server's other databases.

// IsInOtherDatabase reports whether the named key was found in another database than the inspected one.
func (s *Survey) IsInOtherDatabase() bool {
	return slices.ContainsFunc(s.Target.Databases, s.hasNamedKey)
}

func (s *Survey) hasNamedKey(db inspect.Database) bool { return slices.Contains(db.Found, s.Keys[0]) }

// otherDatabases is the gap about the other databases that have keys. dlock has seen only key names there, so any of
// them may have locks.
func (s *Survey) otherDatabases(w Writer) (gap Gap) {
	others := slices.DeleteFunc(byLocks(s.Target.Databases), s.hasOnlyRetries)
	switch {
	case len(others) == 0:
	case s.Asked == nil:
		gap = s.locksInDatabases(w, others)
	case s.IsInOtherDatabase():
		gap = s.keyInDatabase(w, others[slices.IndexFunc(others, s.hasNamedKey)].Number)
	case s.namesNothing():
		gap = s.nameInDatabases(w, others)
	case s.Literal == nil && s.mayNameRecord(): // no Cause: asking about a data key must not exit with 8
		gap.What = "locks with that name in " + listDatabases(others)
	}
	// The user has chosen this database, and the others may belong to other applications. Not having checked them
	// therefore leaves the answer complete.
	if s.NamesDatabase {
		gap.Cause = ""
	}
	return gap
}

// byLocks returns a copy that has the databases with the most locks first.
func byLocks(all []inspect.Database) []inspect.Database {
	return slices.SortedStableFunc(slices.Values(all), func(a, b inspect.Database) int {
		return cmp.Compare(b.Locks, a.Locks)
	})
}

func (s *Survey) locksInDatabases(w Writer, others []inspect.Database) Gap {
	first := others[0]
	gap := Gap{What: listDatabases(others)}
	if first.Locks > 0 {
		gap.Cause = "database " + words.Number(first.Number) + " has locks, and was not checked"
	} else {
		gap.What += ", where no key was seen to be named like a lock"
	}
	if gap.isDecisive() || s.Checked == 0 {
		gap.Step = w.inDatabase(first.Number)
	}
	return gap
}

func (s *Survey) keyInDatabase(w Writer, db int) Gap {
	what := "database " + words.Number(db) + ", where the key exists"
	// In this case the answer suggests a command for a lock with a similar name, and omits this gap's command. The
	// gap's text must then name the --db option itself.
	hasOtherCommand := s.mayNameRecord() && len(s.locksWithName()) > 0
	if hasOtherCommand && !s.DatabaseInURL {
		what += " (--db " + words.Number(db) + ")"
	}
	return Gap{
		What:  what,
		Cause: "the key is in database " + words.Number(db),
		Step:  w.inDatabase(db),
	}
}

// nameInDatabases is the gap for a named key that exists in no database. Longer keys such as lock:NAME were searched
// for only in the inspected database, and may exist in the others. It sets no Cause; otherwise a script that checks a
// free lock would get the exit code 8.
func (s *Survey) nameInDatabases(w Writer, others []inspect.Database) Gap {
	gap := Gap{What: "longer keys with that name in " + listDatabases(others)}
	likeliest := slices.MinFunc(others, s.compareDatabases).Number
	// If the user has chosen the database, only mention the other one, without a command to run there: the user may
	// have checked it just before.
	if s.NamesDatabase && !s.DatabaseInURL {
		gap.What += " (--db " + words.Number(likeliest) + ")"
	} else {
		gap.Step = w.inDatabase(likeliest)
	}
	return gap
}

func listDatabases(all []inspect.Database) text.Safe {
	listed := text.Some(all, 8, func(db inspect.Database) text.Safe {
		return words.Number(db.Number) + onlyIf(db.Locks > 0, " (about "+words.Plural(db.Locks, "lock", "locks")+")")
	})
	return words.Verb(len(all), "database ", "databases ") + listed
}

// inDatabase is the step that repeats the user's dlock why for another database.
func (w Writer) inDatabase(db int) Step {
	number := words.Number(db)
	if w.Run.DatabaseInURL {
		return Step{Advice: "To check database " + number + ", repeat this with /" + number + " at the end of the URL."}
	}
	given := slices.Index(w.Access.Options, "--db")
	if given >= 0 {
		w.Access.Options = slices.Delete(slices.Clone(w.Access.Options), given, given+2)
	}
	step := Step{
		Lead:     "To check database " + number + ":",
		Commands: w.command("why", w.Run.Globs, "--db", strconv.Itoa(db)),
	}
	if len(w.Run.Keys) > 0 {
		step.Commands = w.Why(w.Run.Keys[0], "--db", strconv.Itoa(db))
	}
	return step
}

// hasOnlyRetries reports whether attempts in a trace are the only sign of a lock in another database.
func (s *Survey) hasOnlyRetries(db inspect.Database) bool {
	return s.Asked == nil && db.Locks == 0 && slices.Contains(s.RetriedIn, db.Number)
}

// retriedDatabases is the gap about other databases in which traced clients keep trying to acquire a key. It sets no
// Cause, so the answer counts as complete: a healthy leader's standbys keep trying its lock in the same way.
func (s *Survey) retriedDatabases(w Writer) Gap {
	numbers := slices.Compact(slices.Sorted(slices.Values(s.RetriedIn)))
	for _, db := range s.Target.Databases {
		if db.Locks > 0 { // the gap of otherDatabases already names this database
			numbers = slices.DeleteFunc(numbers, func(n int) bool { return n == db.Number })
		}
	}
	if len(numbers) == 0 || s.Asked != nil {
		return Gap{}
	}
	what := words.Verb(len(numbers), "database ", "databases ") + text.Some(numbers, 8, words.Number)
	what += ", where clients keep trying to acquire a key"
	if !s.DatabaseInURL { // name the option here too, since the answer may not print this gap's command
		what += " (--db " + words.Number(numbers[0]) + ")"
	}
	return Gap{What: what, Step: w.inDatabase(numbers[0])}
}
