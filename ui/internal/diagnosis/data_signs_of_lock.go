package diagnosis

import (
	"slices"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/trace"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A log names a lock by its resource, and that name is often the key of the record that the lock guards. A reader in a
// hurry copies the last command, so a named key gets a release only if something suggests a lock. This file decides
// what does, and words the answer about a key without such a sign.

// hasSignOfLock reports whether the name, the content or the use of a stored key suggests a lock. It is not enough that
// the key is listed as a lock or a suspect, since naming any short value with a TTL has that effect.
func (c explainedLock) hasSignOfLock() bool {
	l := c.Lock
	isNamedAsLock := dialect.MentionsLock(l.ID.Key) || l.Stated != nil
	hasLockContent := c.Run.Stored.hasLockContent || c.hasFormOfLock()
	isUsedAsLock := c.Class() == Problem || c.isTried() || c.isLikeUsedLocks()
	return !l.MayBeData() || isNamedAsLock || hasLockContent || isUsedAsLock && !c.differsFromAttempts()
}

// differsFromAttempts reports whether the key stores a record, while its refused clients try to set a plain value. The
// record is then no lock of theirs, so their attempts are no sign of a lock.
func (c explainedLock) differsFromAttempts() bool {
	return c.Run.Stored.isRecord && c.Run.Samples[c.Lock.ID.Key].TriedPlainValue && c.hasRefused()
}

func (c explainedLock) hasRefused() bool {
	return c.Demand.Certain() || c.Lock.RefusedAttempts() > 0 || c.Run.Samples[c.Lock.ID.Key].FailedAttempts > 0
}

// hasFormOfLock reports whether a key that is listed as a lock has a library's format, or names its holder's process.
func (c Case) hasFormOfLock() bool {
	holder, _ := c.Lock.Holder()
	passesForLock := c.Lock.IsCertain() || c.Lock.Isolated()
	return passesForLock && (c.Lock.Confidence != dialect.Possible || holder.PID != 0)
}

// isTried reports whether a client has tried to create the key, or a field of it. Reads do not count, since the
// clients of a cache send them too.
func (c explainedLock) isTried() bool {
	createsIfMissing := func(sent trace.CommandCount) bool { return strings.HasSuffix(sent.Name, "SETNX") }
	traced := c.Run.Samples[c.Lock.ID.Key]
	return c.hasRefused() || traced.Acquisitions > 0 || slices.ContainsFunc(c.Run.Commands, createsIfMissing)
}

// isLikeUsedLocks reports whether clients were seen to acquire and release keys with similar names.
func (c Case) isLikeUsedLocks() bool {
	return c.OutlastsSimilar || c.LacksTTL || c.Lock.IsCertain() && c.Usual.Released > 0
}

// suggestsLock reports whether an entry has a lock word, or is a random token under a name that is no secret's.
func (e rankedEntry) suggestsLock() bool {
	isFieldName := e.raw.Type == "hash" // the name of any other entry is its content
	hasLockName := dialect.SaysLock(e.Name) && (isFieldName || isLabel(e.Name))
	hasLockValue := dialect.MentionsLock(e.Value) && isLabel(e.Value)
	if hasLockName || hasLockValue {
		return true
	}
	// A small record in a binary format, such as Protocol Buffers, looks like random bytes.
	if e.raw.Type != "string" || dialect.NamedLikeSecret(e.raw.Key) || dialect.IsRawBytes(e.Value) {
		return false
	}
	// Without the library Unknown, any text that is no name would count as the token of a known format.
	unknown := dialect.Decoded{Library: dialect.Unknown}
	return dialect.StoresRandomToken(dialect.Clues{Entry: dialect.Text(e.raw.Key, e.Value), Decoded: unknown})
}

// isLabel reports whether a text is short enough for a lock word in it to mean something. A document or a sentence may
// contain any word.
func isLabel(s string) bool {
	const mostWords = 3
	return !dialect.IsRecord(s) && len(strings.Fields(s)) <= mostWords
}

// asData replaces the verdict and the steps of a key without a sign of a lock.
func (c explainedLock) asData(a Answer) Answer {
	if c.differsFromAttempts() {
		return c.asMistakenRecord(a)
	}
	search := c.searchForLock()
	search.Kind = StepSearch
	search.Advice = c.ifItIsALock()
	a.Sentence = c.key + " looks like data: dlock saw no sign of a lock."
	a.Steps = []Step{search}
	return a
}

// asPossibleData is [explainedLock.asData] for a key that looks like a lock by its value and TTL alone.
func (c explainedLock) asPossibleData(a Answer) Answer {
	if c.differsFromAttempts() {
		return c.asMistakenRecord(a)
	}
	a = c.asData(a)
	a.Sentence = c.key + " is only a possible lock: its value and TTL also fit data, and dlock saw no other sign of a lock."
	a.Evidence = slices.DeleteFunc(a.Evidence, isAboutHold)
	return a
}

// asMistakenRecord is [explainedLock.asData] for a record whose key the clients use as their lock's key by mistake.
func (c explainedLock) asMistakenRecord(a Answer) Answer {
	const fix = "Check whether those clients lock the key of their data. If so, give the lock a key of its own."
	a.Sentence = c.key + " looks like data: it stores a record, which differs from the plain value of the attempts that it has refused."
	a.Evidence = slices.DeleteFunc(a.Evidence, isAboutHold)
	a.Steps = []Step{{Kind: StepFix, Advice: words.Join(" ", fix, c.ifItIsALock())}}
	return a
}

func isAboutHold(f Fact) bool { return f.Topic == AboutHolder || f.Topic == AboutUsually }

// ifItIsALock is the advice for the case that a key which looks like data is a lock after all. It has no command that
// could be pasted unchanged.
func (c explainedLock) ifItIsALock() text.Safe {
	const condition = "If the application's code shows that it is a lock, "
	stored := c.Run.Stored
	switch {
	case stored.Length > 0:
		return condition + "repeat this with --entry NAME for the release of an entry."
	case stored.Type == "string" && c.hasRelease():
		options := onlyIf(len(c.Access.Options) > 0, " with the same connection options")
		if c.Access.ReleaseOptions != nil {
			options = " with --node"
		}
		return condition + "run dlock release KEY" + c.databaseOption() + options + "."
	case stored.problem != "":
		return condition + "remove it with the program that created it: " + words.Prose(stored.problem) + "."
	}
	// dlock release needs the token of such a key, and the answer for --entry prints it.
	return condition + "repeat this with --entry " + wholeValue + " for its release."
}

// searchForLock is the step that runs dlock why without a key. It points to another database if that has locks, since
// applications often keep them in one of their own.
func (c explainedLock) searchForLock() Step {
	others := byLocks(c.Snapshot.Target.Databases)
	if len(others) == 0 || others[0].Locks == 0 {
		return Step{Lead: "To look for the lock that blocks your work:", Commands: c.command("why", nil)}
	}
	db := others[0].Number
	// The command omits the key, since the answer about a key that the other database lacks would only lead back here.
	all := c.Writer
	all.Run.Keys = nil
	there := all.inDatabase(db)
	lead := "Run dlock why without a key to look for the lock that blocks your work. Database " + words.Number(db) + " has locks too."
	return Step{Lead: words.Join(" ", lead, there.Text()), Commands: there.Commands}
}
