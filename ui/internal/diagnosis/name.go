package diagnosis

import (
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Logs and code often call a lock order:42, while its library stores it as lock:order:42. The key order:42 may exist
// too, and have the data that the lock guards. This file decides which locks the user means by such a name.

// ByName returns the survey of the locks that the user probably means by the named key, such as lock:order:42 for
// order:42. It returns s itself if there are no such locks. lastOverlap returns when a recent run saw overlapping
// holders of a key, or zero.
func (s *Survey) ByName(lastOverlap func(key string) time.Time) *Survey {
	matches := s.meantLocks()
	if len(matches) == 0 {
		return s
	}

	run := s.Run
	run.Literal = s
	run.Matches = matches
	if len(matches) == 1 {
		run.Keys = []string{matches[0].Lock.ID.Key}
		run.EarlierOverlap = lastOverlap(run.Keys[0])
	}
	return NewSurvey(s.Snapshot, run, s.assess)
}

// meantLocks returns the locks that the user probably means instead of the named key NAME. If the key NAME is unused,
// they are all locks whose keys contain NAME. If the key NAME may exist as data, the user may really mean that key. The
// result then has only locks that may be stuck, and whose keys add just "lock" to NAME, as lock:NAME does.
func (s *Survey) meantLocks() []Case {
	switch {
	case s.isUnusedKey():
		return s.preferSeparated(s.locksWithName())
	case s.mayNameRecord() && !s.IsInOtherDatabase(): // a key in another database is reported as such instead
		hasOtherWord := func(c Case) bool { return !isOwnLock(c.Lock.ID.Key, s.Keys[0]) }
		meant := s.preferSeparated(slices.DeleteFunc(s.locksWithName(), hasOtherWord))
		return slices.DeleteFunc(meant, func(c Case) bool { return !c.isWorthNaming() })
	}
	return nil
}

// isWorthNaming reports whether a lock may be stuck, so that an answer mentions it although the user gave another key.
func (c Case) isWorthNaming() bool { return c.Class() == Problem || c.Suspicion <= Quiet }

// preferSeparated leaves out keys such as lockNAME if there is one with a separator, such as lock:NAME. A match without
// a separator may be a coincidence.
func (s *Survey) preferSeparated(locks []Case) []Case {
	var separated, joined []Case
	for _, c := range locks {
		if HasJoinedName(c.Lock.ID.Key, s.Keys[0]) {
			joined = append(joined, c)
		} else {
			separated = append(separated, c)
		}
	}
	if len(separated) == 0 {
		return joined
	}
	return separated
}

// beforeJoinedMatch undoes [Survey.ByName] if that has matched only keys without a separator, such as lockNAME: it
// returns the survey of the key as it was typed. The caller then keeps searching for a better match, such as lock:NAME.
// Otherwise it returns s.
func (s *Survey) beforeJoinedMatch() *Survey {
	if s.Literal != nil && HasJoinedName(s.Matches[0].Lock.ID.Key, s.Literal.Keys[0]) {
		return s.Literal
	}
	return s
}

// locksWithName returns the locks whose keys contain the named key, sorted by [Compare].
func (s *Survey) locksWithName() (all []Case) {
	for _, l := range s.Locks {
		if s.mayBeMeant(l) {
			all = append(all, newCase(l, s.assess(l), s.At))
		}
	}
	slices.SortFunc(all, Compare)
	return all
}

// mayNameRecord reports whether the named key may be a record instead of a lock: it looks like data, the ACL denies it,
// or it is in another database.
func (s *Survey) mayNameRecord() bool {
	c := s.Asked
	if c == nil || s.KeepsStoredKey {
		return false
	}
	isData := c.Class() == Other && c.looksLikeData() && c.hasUnknownFormat(false)
	isElsewhere := s.isUnusedHere() && s.IsInOtherDatabase()
	return isData || c.isDeniedByACL() || isElsewhere
}

// UnscannedLockKeys returns keys such as lock:NAME to read directly, since the unfinished scan may not have reached
// them. NAME is the user's argument. The result is nil once a lock was found for NAME, or the scan is complete.
func (s *Survey) UnscannedLockKeys() []string {
	typed := s.beforeJoinedMatch()
	seeksLock := typed.Literal == nil && (typed.isUnusedKey() || typed.mayNameRecord())
	if !seeksLock || s.isScanned() || dialect.SaysLock(typed.Keys[0]) {
		return nil
	}
	return slices.DeleteFunc(usualLockKeys(typed.Keys[0]), s.isPolled)
}

// SeeksScannedLock reports whether the named key is unused, so that the answer would switch to a key such as lock:NAME
// if the scan found one.
func (s *Survey) SeeksScannedLock() bool { return s.beforeJoinedMatch().namesNothing() }

func (s *Survey) isPolled(key string) bool { return slices.ContainsFunc(s.Locks, hasKey(key)) }

// namesNothing reports whether the named key is neither stored nor in use, and [Survey.ByName] has found no lock for
// it.
func (s *Survey) namesNothing() bool { return s.Literal == nil && s.isUnusedKey() }

// isUnusedKey reports whether the named key is neither stored nor used by clients, and was not found in another
// database either. The user then probably means a lock with a similar key.
func (s *Survey) isUnusedKey() bool { return s.isUnusedHere() && !s.IsInOtherDatabase() }

// isUnusedHere reports whether the named key is neither stored nor used by clients in the inspected database.
func (s *Survey) isUnusedHere() bool {
	if !s.IsMissing() || s.NamesTable() {
		return false
	}
	isStored := words.KeyOutlivesLock(s.Asked.Lock)
	isInUse := len(s.Commands) > 0 || s.Reserved != nil || !s.EarlierOverlap.IsZero()
	return !isStored && !isInUse && s.Asked.Class() == Other
}

func (s *Survey) mayBeMeant(l *inspect.Lock) bool {
	name := s.Keys[0]
	hasName := HasName(l.ID.Key, name) || HasName(KnownName(l), name) || addsLockWithin(l.ID.Key, name)
	// For the name smith, the key locksmith may be mere data. A match without a separator therefore needs a key that is
	// certainly a lock, or whose name really has a word such as "lock".
	isJoined := HasJoinedName(l.ID.Key, name) && (l.IsCertain() || dialect.SaysLock(l.ID.Key))
	if !hasName && !isJoined {
		return false
	}
	if l.ID.Key == name || l.Companion != nil || !s.WasSeen(l) {
		return false
	}
	return l.IsCertain() && !s.isLockBySearch(l) || Case{Lock: l}.mayBeLock()
}

// isLockBySearch reports whether the only reason to treat a key as a lock is that it matches a glob, such as NAME*,
// that dlock why has added in order to search. That proves little: any matching key that stores a token is listed.
func (s *Survey) isLockBySearch(l *inspect.Lock) bool {
	extends := func(searched string) bool { return strings.HasPrefix(l.ID.Key, searched) }
	extendsSearch := extends(s.Keys[0]) || slices.ContainsFunc(s.Candidates, extends)
	isCandidate := slices.Contains(s.Candidates, l.ID.Key)
	return extendsSearch && !isCandidate && !l.IsCertainWithoutGlob() && !l.Demand().Certain()
}

// WasSeen reports whether the lock was stored or used. It is false for a key that dlock only derived from the named
// one, such as the lock of a queue key, and that no client was seen to hold or try.
func (s *Survey) WasSeen(l *inspect.Lock) bool {
	isDerived := s.Companion != nil && l.ID.Key == s.Companion.Lock
	return !isDerived || s.wasHeld(l) || s.Samples[l.ID.Key].FailedAttempts > 0
}

// IsAmbiguous reports whether several locks have the name that the user has given.
func (s *Survey) IsAmbiguous() bool { return len(s.Matches) > 1 }

// MatchSentence says which locks the answer is about instead of the named key, or is "".
func (s *Survey) MatchSentence(v words.Voice) text.Safe {
	if s.Literal == nil {
		return ""
	}
	name := v.Key(s.Literal.Keys[0])
	ownLocks := words.Verb(len(s.Matches), "This is its lock:", "These are its locks:")
	switch {
	case s.Literal.Asked.isDeniedByACL():
		return "The ACL denies the key " + name + " to this user. " + ownLocks
	case !s.Literal.IsMissing():
		return name + " looks like data. " + ownLocks
	}
	noKey := "There is no key " + name + ". "
	if s.IsAmbiguous() {
		return noKey + onlyIf(!s.isScanned(), "At least ") + text.Count(len(s.Matches)) + " locks have that name:"
	}
	unscanned := onlyIf(!s.isScanned(), ", but the scan did not finish")
	return noKey + "One lock with that name was found" + unscanned + ":"
}

// MatchList lists the locks that the user may mean, when the given name matches several. Problems come first.
func (s *Survey) MatchList(w Writer) List {
	const mostRows = 10
	list := List{Title: w.withDatabase(s.MatchSentence(w.Voice))}
	for _, c := range s.Matches[:min(len(s.Matches), mostRows)] {
		list.add(w, []*Case{&c}, 1)
	}
	list.Step = Step{Lead: "For the evidence and the next step, give the whole key:", Commands: w.Why("KEY")}
	list.Step.Advice = onlyIf(len(s.Matches) > mostRows, "-o json lists the rest.")
	return list
}

// WithSameName returns the steps for the named key. If that key may be data, it adds a first step that points to the
// locks whose keys contain its name.
func (s *Survey) WithSameName(w Writer, own []Step) []Step {
	others := s.sameName(w)
	if len(others.Commands) == 0 {
		return own
	}
	if len(own) == 0 {
		return []Step{others}
	}
	steps := append([]Step{others}, own...)
	if own[0].Kind == StepSearch { // a search would only find the same locks
		steps[1] = Step{Kind: StepCheck}
	}
	steps[1].Advice = words.Join(" ", "The rest is about "+w.Voice.Key(s.Keys[0])+" itself.", own[0].Advice)
	return steps
}

// sameName is the step that suggests dlock why for the locks whose keys contain the named key. It is zero if there are
// none, or if the named key is clearly a lock itself.
func (s *Survey) sameName(w Writer) Step {
	const mostNamed = 3
	c := s.Asked
	if c == nil || s.Literal != nil || s.Stalled {
		return Step{}
	}
	isUnproven := c.Lock.OnRedis() && c.Lock.State != inspect.Expired && c.mayBePlainData()
	if !isUnproven && s.Stored == nil && !s.mayNameRecord() {
		return Step{}
	}

	var keys []string
	for _, other := range s.locksWithName() {
		keys = append(keys, other.Lock.ID.Key)
	}
	if len(keys) == 0 {
		return Step{}
	}

	lead := words.Verb(len(keys), "A lock has", text.Count(len(keys))+" locks have") + " that name too."
	which := words.Verb(len(keys), "it", "them")
	if len(keys) > mostNamed {
		which = "these " + words.Number(mostNamed)
	}
	step := Step{Advice: lead, Lead: "If you are looking for the lock of " + w.Voice.Key(s.Keys[0]) + ", check " + which + " first:"}
	for _, key := range keys[:min(len(keys), mostNamed)] {
		step.Commands = append(step.Commands, w.Why(key)...)
	}
	return step
}
