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
// that, and has the answer about any other key.

// hasSignOfLock reports whether more than the user's question suggests that a stored key is a lock. That the key passes
// for a lock or is a suspect does not: the question alone does that to any short value with a TTL that stays.
func (c explainedLock) hasSignOfLock() bool {
	l := c.Lock
	isNamedAsLock := dialect.MentionsLock(l.ID.Key) || l.Stated != nil
	hasLockContent := c.Run.Stored.hasLockContent || c.hasFormOfLock()
	isUsedAsLock := c.Class() == Problem || c.isTried() || c.isLikeUsedLocks()
	return !l.MayBeData() || isNamedAsLock || hasLockContent || isUsedAsLock && !c.differsFromAttempts()
}

// differsFromAttempts reports whether the key stores a record, and refuses clients that offer a plain value. None of
// them has acquired it like that, so their use of it says nothing about what is stored.
func (c explainedLock) differsFromAttempts() bool {
	return c.Run.Stored.isRecord && c.Run.Samples[c.Lock.ID.Key].TriedPlainValue && c.hasRefused()
}

func (c explainedLock) hasRefused() bool {
	return c.Demand.Certain() || c.Lock.RefusedAttempts() > 0 || c.Run.Samples[c.Lock.ID.Key].FailedAttempts > 0
}

// hasFormOfLock reports whether a key that passes for a lock has a library's format, or names its holder's process.
func (c Case) hasFormOfLock() bool {
	holder, _ := c.Lock.Holder()
	passesForLock := c.Lock.Sure() || c.Lock.Isolated()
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
	return c.OutlastsSimilar || c.LacksTTL || c.Lock.Sure() && c.Usual.Released > 0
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
	// Without this library, any text that is no name would count as a known format's token.
	unknown := dialect.Decoded{Library: dialect.Unknown}
	return dialect.StoresRandomToken(dialect.Clues{Entry: dialect.Text(e.raw.Key, e.Value), Decoded: unknown})
}

// isLabel is false for a document or a sentence, which may have any word.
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

// asPossibleData is [explainedLock.asData] for a key that passes for a lock by its value and TTL alone.
func (c explainedLock) asPossibleData(a Answer) Answer {
	if c.differsFromAttempts() {
		return c.asMistakenRecord(a)
	}
	a = c.asData(a)
	a.Sentence = c.key + " is only a possible lock: its value and TTL also fit data, and dlock saw no other sign of a lock."
	a.Evidence = slices.DeleteFunc(a.Evidence, isAboutHold)
	return a
}

// asMistakenRecord is [explainedLock.asData] for a record whose key the clients take for that of their lock.
func (c explainedLock) asMistakenRecord(a Answer) Answer {
	const fix = "Check whether those clients lock the key of their data. If so, give the lock a key of its own."
	a.Sentence = c.key + " looks like data: it stores a record, which differs from the plain value of the attempts that it has refused."
	a.Evidence = slices.DeleteFunc(a.Evidence, isAboutHold)
	a.Steps = []Step{{Kind: StepFix, Advice: words.Join(" ", fix, c.ifItIsALock())}}
	return a
}

func isAboutHold(f Fact) bool { return f.Topic == AboutHolder || f.Topic == AboutUsually }

// ifItIsALock serves the locks that look just like data. It has no command that could be pasted unchanged.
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
	// Only its token selects it for a release.
	return condition + "repeat this with --entry " + wholeValue + " for its release."
}

// searchForLock has only a lead and a command. Applications often keep their locks in a database of their own.
func (c explainedLock) searchForLock() Step {
	others := byLocks(c.Snapshot.Target.Databases)
	if len(others) == 0 || others[0].Locks == 0 {
		return Step{Lead: "To look for the lock that blocks your work:", Commands: c.command("why", nil)}
	}
	db := others[0].Number
	// With the key, the answer for that database would lead back here unless it has a lock of that name.
	all := c.Writer
	all.Run.Keys = nil
	there := all.inDatabase(db)
	lead := "Run dlock why without a key to look for the lock that blocks your work. Database " + words.Number(db) + " has locks too."
	return Step{Lead: words.Join(" ", lead, there.Text()), Commands: there.Commands}
}
