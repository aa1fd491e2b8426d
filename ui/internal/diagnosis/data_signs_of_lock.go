package diagnosis

import (
	"slices"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/trace"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// An application's log often names a lock by its resource, as in order:42, which may also be the key of the data that
// the lock guards. A user in a hurry may give that key to dlock why, and run the last command that it prints. A named
// key therefore gets a release command only if something suggests that it is a lock. This file decides what counts as
// such a sign, and words the answer about a key that has none.

// hasSignOfLock reports whether the name, the content or the use of a stored key suggests a lock. Being listed as a
// lock or a suspect is not such a sign, since dlock lists any key with a short value and a TTL once the user names it.
func (c explainedLock) hasSignOfLock() bool {
	l := c.Lock
	isNamedAsLock := dialect.MentionsLock(l.ID.Key) || l.Stated != nil
	hasLockContent := c.Run.Stored.hasLockContent || c.hasFormOfLock()
	isUsedAsLock := c.Class() == Problem || c.isTried() || c.isLikeUsedLocks()
	return !l.MayBeData() || isNamedAsLock || hasLockContent || isUsedAsLock && !c.differsFromAttempts()
}

// differsFromAttempts reports whether the key stores application data, such as a JSON document, while the refused
// clients try to set a plain value. None of those clients can have written the data as its token, so their attempts do
// not show that the key is a lock.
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

// suggestsLock reports whether an entry has a lock word in its name or value, or is a string key's random token. A
// random value does not count if the key is named like a secret, since a credential is random too.
func (e rankedEntry) suggestsLock() bool {
	isFieldName := e.raw.Type == "hash" // in other collections, Name is the member itself, and may be any text
	hasLockName := dialect.SaysLock(e.Name) && (isFieldName || isLabel(e.Name))
	hasLockValue := dialect.MentionsLock(e.Value) && isLabel(e.Value)
	if hasLockName || hasLockValue {
		return true
	}
	// A small record in a binary format, such as Protocol Buffers, looks like random bytes.
	if e.raw.Type != "string" || dialect.NamedLikeSecret(e.raw.Key) || dialect.IsRawBytes(e.Value) {
		return false
	}
	// Say explicitly that the library is unknown. Otherwise StoresRandomToken would assume a known lock format, and
	// accept any text other than a holder's name as a token.
	unknown := dialect.Decoded{Library: dialect.Unknown}
	return dialect.StoresRandomToken(dialect.Clues{Entry: dialect.Text(e.raw.Key, e.Value), Decoded: unknown})
}

// isLabel reports whether a text is short enough for a lock word in it to mean something. A document or a sentence may
// contain any word.
func isLabel(s string) bool {
	const mostWords = 3
	return !dialect.IsRecord(s) && len(strings.Fields(s)) <= mostWords
}

// asData rewrites the answer about a key that shows no sign of being a lock. The new verdict says that the key looks
// like data, and the new step has no release command.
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

// asMistakenRecord is the answer about a key that stores application data, but that clients try to acquire as a lock.
// They probably use the data's key as the lock's key by mistake, so the step advises giving the lock its own key.
func (c explainedLock) asMistakenRecord(a Answer) Answer {
	const fix = "Check whether those clients lock the key of their data. If so, give the lock a key of its own."
	a.Sentence = c.key + " looks like data: it stores a record, which differs from the plain value of the attempts that it has refused."
	a.Evidence = slices.DeleteFunc(a.Evidence, isAboutHold)
	a.Steps = []Step{{Kind: StepFix, Advice: words.Join(" ", fix, c.ifItIsALock())}}
	return a
}

func isAboutHold(f Fact) bool { return f.Topic == AboutHolder || f.Topic == AboutUsually }

// ifItIsALock says how to release a key that looks like data, in case it is a lock after all. The advice deliberately
// has no complete command, so that a user in a hurry cannot paste one and delete data.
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
	// dlock release needs a token for the remaining kinds of key, and dlock why KEY --entry value prints a command with
	// that token.
	return condition + "repeat this with --entry " + wholeValue + " for its release."
}

// searchForLock is the step that runs dlock why without a key. If another database has locks, the command checks that
// database, since applications often keep their locks apart from their data.
func (c explainedLock) searchForLock() Step {
	others := byLocks(c.Snapshot.Target.Databases)
	if len(others) == 0 || others[0].Locks == 0 {
		return Step{Lead: "To look for the lock that blocks your work:", Commands: c.command("why", nil)}
	}
	db := others[0].Number
	// The command omits the key. The other database does not have that key, so dlock why KEY there would only send the
	// user back to this database.
	all := c.Writer
	all.Run.Keys = nil
	there := all.inDatabase(db)
	lead := "Run dlock why without a key to look for the lock that blocks your work. Database " + words.Number(db) + " has locks too."
	return Step{Lead: words.Join(" ", lead, there.Text()), Commands: there.Commands}
}
