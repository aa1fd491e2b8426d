package diagnosis

import (
	"slices"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/trace"
	"dlock/ui/text"
	"dlock/ui/words"
)

// A log names a lock by its resource, and that name is often the key of the record that the lock guards. A reader in a
// hurry copies the last command, so a named key gets a release only if something suggests a lock. This file decides
// that, and has the answer about any other key.

// hasSignOfLock reports whether more than the user's question suggests that a stored key is a lock.
func (c explainedLock) hasSignOfLock() bool {
	isListed := c.Class() != Other || c.Lock.Sure() || c.mayBeLock() || c.OutlastsSimilar
	return isListed || dialect.MentionsLock(c.Lock.ID.Key) || c.Run.Stored.hasLockContent || c.isTried()
}

// isTried reports whether a client has tried to create the key, or a field of it. Reads do not count, since the
// clients of a cache send them too.
func (c explainedLock) isTried() bool {
	createsIfMissing := func(sent trace.CommandCount) bool { return strings.HasSuffix(sent.Name, "SETNX") }
	wasRefused := c.Lock.RefusedAttempts() > 0 || c.Run.Samples[c.Lock.ID.Key].FailedAttempts > 0
	return wasRefused || slices.ContainsFunc(c.Run.Commands, createsIfMissing)
}

// suggestsLock reports whether an entry has a lock word, or is a random token under a name that is no secret's.
func (e rankedEntry) suggestsLock() bool {
	isFieldName := e.raw.Type == "hash" // the name of any other entry is its content
	hasLockName := dialect.SaysLock(e.Name) && (isFieldName || isLabel(e.Name))
	hasLockValue := dialect.MentionsLock(e.Value) && isLabel(e.Value)
	if hasLockName || hasLockValue {
		return true
	}
	if e.raw.Type != "string" || dialect.NamedLikeSecret(e.raw.Key) {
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
	search := c.searchForLock()
	search.Kind = StepSearch
	search.Advice = c.ifItIsALock()
	a.Sentence = c.key + " looks like data: dlock saw no sign of a lock."
	a.Steps = []Step{search}
	return a
}

// ifItIsALock serves the locks that look just like data. It has no command that could be pasted unchanged.
func (c explainedLock) ifItIsALock() text.Safe {
	const condition = "If the application's code shows that it is a lock, "
	stored := c.Run.Stored
	switch {
	case stored.Length > 0:
		return condition + "repeat this with --entry NAME for the release of an entry."
	case stored.Type == "string" && c.hasRelease():
		options := onlyIf(len(c.Access.Options) > 0, " with the same connection options")
		return condition + "run dlock release KEY" + options + "."
	case stored.problem != "":
		return condition + "remove it with the program that created it: " + words.Prose(stored.problem) + "."
	}
	// It has no entry to pick, and only its token selects it for a release.
	return condition + "repeat this with -o json, which has its release."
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
