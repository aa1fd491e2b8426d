package diagnosis

import (
	"cmp"
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Applications often keep their locks in a database of their own. This file decides whether a run goes on to a second
// database, and what the two answers then say.

// Pair describes a run that checks two databases.
type Pair struct {
	// Other is the database that this answer is not about. No step of the answer refers to it, since the run checks it
	// anyway.
	Other int
	// IsOptional is set for the second database if the answer about the first was complete. Gaps in the second answer
	// then set no Cause, so that a script that checks a healthy system does not get the exit code 8.
	IsOptional bool
}

// NextDatabase returns the other database that most likely has the stuck lock, if the inspected database has nothing
// that explains stuck work.
func (s *Survey) NextDatabase() (db int, exists bool) {
	hasDatabases := s.Target.OnRedis() && s.Target.Topology != evidence.Cluster
	mayGoOn := !s.NamesDatabase && s.Pair == nil && !s.Interrupted && !s.Stalled
	if !hasDatabases || !mayGoOn || s.hasLikelyCause() {
		return 0, false
	}
	if s.Asked != nil && !s.lacksName() {
		return 0, false
	}

	others := slices.Clone(s.Target.Databases)
	for _, number := range s.RetriedIn { // a newly used database may not be in Target.Databases yet
		if !slices.ContainsFunc(others, hasNumber(number)) {
			others = append(others, inspect.Database{Number: number})
		}
	}
	if len(others) == 0 {
		return 0, false
	}
	likeliest := slices.MinFunc(others, s.compareDatabases)
	return likeliest.Number, s.HasSignOfLocks(likeliest.Number) || s.Asked != nil || s.Checked == 0
}

// HasSignOfLocks reports whether another database has keys that are named like locks, or that clients keep trying.
func (s *Survey) HasSignOfLocks(db int) bool {
	hasLockNames := func(other inspect.Database) bool { return other.Number == db && other.Locks > 0 }
	return slices.Contains(s.RetriedIn, db) || slices.ContainsFunc(s.Target.Databases, hasLockNames)
}

// hasLikelyCause reports whether the answer has a problem, or a suspect that is rare on a healthy system.
func (s *Survey) hasLikelyCause() bool {
	isStrong := func(c *Case) bool { return c.Suspicion < Quiet }
	return s.Count()+s.CountVoteProblems() > 0 || slices.ContainsFunc(s.Suspects, isStrong)
}

// lacksName reports whether the named key is neither held nor used in this database, and no lock that may be stuck has
// that name in its key.
func (s *Survey) lacksName() bool {
	return s.Literal == nil && s.isUnusedHere() && !slices.ContainsFunc(s.locksWithName(), Case.isWorthNaming)
}

// compareDatabases puts first the database that most likely has the stuck lock.
func (s *Survey) compareDatabases(a, b inspect.Database) int {
	hasKey := func(db inspect.Database) bool { return s.Asked != nil && s.hasNamedKey(db) }
	return cmp.Or(
		trueFirst(hasKey(a), hasKey(b)),
		trueFirst(s.isRetriedIn(a), s.isRetriedIn(b)),
		cmp.Compare(b.Locks, a.Locks),
		cmp.Compare(a.Number, b.Number),
	)
}

func trueFirst(a, b bool) int {
	if a == b {
		return 0
	}
	return firstIf(a)
}

func (s *Survey) isRetriedIn(db inspect.Database) bool {
	return slices.Contains(s.RetriedIn, db.Number)
}

func hasNumber(number int) func(inspect.Database) bool {
	return func(db inspect.Database) bool { return db.Number == number }
}

// Before returns a copy of the survey for a run that will check the database db next. The copy's gaps and steps do not
// mention db.
func (s *Survey) Before(db int) *Survey {
	first := *s
	first.Pair = &Pair{Other: db}
	first.dropPairedDatabase()
	return &first
}

// dropPairedDatabase keeps all gaps and steps from referring to the other database of the run.
func (s *Survey) dropPairedDatabase() {
	if s.Pair == nil {
		return
	}
	s.Target.Databases = slices.DeleteFunc(slices.Clone(s.Target.Databases), hasNumber(s.Pair.Other))
	s.RetriedIn = slices.DeleteFunc(slices.Clone(s.RetriedIn), func(number int) bool { return number == s.Pair.Other })
}

// Outranks is called on the survey of a run's second database. It reports whether that survey has found a likely cause
// of stuck work, the named key, or a key that contains that name. Its answer then takes precedence over the first
// database's.
func (s *Survey) Outranks() bool {
	if s.Asked == nil {
		return s.hasLikelyCause()
	}
	return s.hasLikelyCause() || !s.namesNothing() || len(s.KeysWithName()) > 0
}

// AllClear is a one-line answer about a second database that has nothing to show, and is otherwise "". It is short so
// that the first answer and its command stay on the screen.
func (s *Survey) AllClear(v words.Voice) text.Safe {
	if s.Outranks() || s.ScanGoesOn || !s.IsComplete() {
		return ""
	}
	if s.Asked != nil {
		unscanned := onlyIf(!s.isScanned(), ", but the scan did not finish")
		return s.plainWriter().withDatabase("No key or lock with the name " + v.Key(s.Keys[0]) + " was found" + unscanned + ".")
	}
	hasList := len(s.Suspects)+len(s.OtherHolds)+len(s.guessed) > 0
	return onlyIf(!hasList && s.isScanned(), s.Headline())
}

// withDatabase begins a verdict with its database, in a run that checks two. The user has not chosen that database, and
// it may belong to another environment.
func (w Writer) withDatabase(verdict text.Safe) text.Safe {
	if w.Run.Pair == nil {
		return verdict
	}
	return "Database " + words.Number(w.Snapshot.Target.DB) + ": " + verdict
}

// databaseOption is " --db N" in a run that checks two databases, and otherwise "". It is for a command that is named
// within a sentence.
func (w Writer) databaseOption() text.Safe {
	if w.Run.Pair == nil {
		return ""
	}
	return " --db " + words.Number(w.Snapshot.Target.DB)
}
