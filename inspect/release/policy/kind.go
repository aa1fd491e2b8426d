package policy

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// kind is what the release of a token would delete.
type kind uint8

// The rows of the table. "Outside" refers to the lock prefix.
const (
	plainLock         kind = iota
	valuableLock           // passes for a lock, but stores a record or has a secret's name
	lockOutside            // passes for a lock, but neither the user's settings nor a certain format say so
	guessedLock            // passes for a lock only by the form of its value
	credentialOutside      // passes for a lock
	lockByName             // may be data, but has the prefix or is a bare lock
	dataOutside            // may be data
	unknownHash            // under the prefix
	otherCollection        // has a token only if it was read with Config.AnyCollection of package inspect
	numKinds
)

// kindOf returns the row for one token of a key.
func kindOf(l *inspect.Lock, token string) kind {
	part := l.UnknownHashPart(token)
	switch {
	case part != nil && part.Type == "hash":
		return unknownHash
	case part != nil, l.PerNodeCopy(token) != nil:
		return otherCollection
	case !l.IsCertainWithoutGlob() && (InLockPrefix(l) || isBareLock(l, token)):
		return lockByName
	case !l.IsCertainWithoutGlob():
		return dataOutside
	case !InLockPrefix(l) && mayBeCredential(l):
		return credentialOutside
	case isGuess(l):
		return guessedLock
	case l.OnRedis() && !isKnownLock(l):
		return lockOutside
	case hasSecretName(l), isUnprovenString(l) && l.StoresRecord():
		return valuableLock
	}
	return plainLock
}

// NeedsForce reports whether a key would be in the table's last row if it were read for --force.
func NeedsForce(l *inspect.Lock) bool {
	if !InLockPrefix(l) || l.Companion != nil || l.Has(inspect.Data) || l.MoreOwners() {
		return false
	}
	return slices.ContainsFunc(l.Copies, func(c inspect.Copy) bool {
		e, _ := c.Entry()
		format, _ := dialect.Recognise(e)
		isUnknownSet := format.Library == dialect.Unknown && (e.Type == "set" || e.Type == "zset")
		differsPerNode := format.Separate && len(l.Owners) == 0
		return len(e.Items) > 0 && (isUnknownSet || differsPerNode)
	})
}

// PerNodeTokens returns the tokens of a lock that [NeedsForce] because its library writes another one to each node.
func PerNodeTokens(l *inspect.Lock) (tokens []string) {
	if len(l.Owners) > 0 || !NeedsForce(l) {
		return nil
	}
	for _, c := range l.Copies {
		e, _ := c.Entry()
		format, _ := dialect.Recognise(e)
		for _, h := range format.Holders {
			if format.Separate && !slices.Contains(tokens, h.Token) {
				tokens = append(tokens, h.Token)
			}
		}
	}
	return tokens
}

// InLockPrefix reports whether a key is under lock:, or under a configured prefix that is for locks only.
func InLockPrefix(l *inspect.Lock) bool {
	return dialect.InLockPrefix(strings.TrimSuffix(l.ID.Key, l.Resource), l.ID.Key)
}

// MayBePrivate reports whether a key's value may be the application's data or a secret, and not a library's token.
func MayBePrivate(l *inspect.Lock) bool {
	isPlain := l.OnRedis() && (l.Type == "string" || l.Library == dialect.Unknown)
	return isPlain && !l.IsCertainWithoutGlob() || hasSecretName(l)
}

// isBareLock reports a string such as import_lock = 1, or a token under a name that the application has chosen.
func isBareLock(l *inspect.Lock, token string) bool {
	isEntry := dialect.RawRequestFor(l.ID.Key, token) != nil // its value was not classified
	mayBeValuable := isEntry || l.StoresRecord() || hasSecretName(l)
	if !isUnprovenString(l) || mayBeValuable {
		return false
	}
	if uniqueJobKey().MatchString(l.ID.Key) {
		return true
	}
	isData := l.Has(inspect.Data) || l.Stated != nil && !mayBeLockUnscoped(l) // a statement may be mistaken
	return !isData && (dialect.SaysLock(l.ID.Key) || mayLockJob(l))
}

// uniqueJobKey matches the plain strings that sidekiq-unique-jobs locks with. Each queued job has one, so they
// are classified as data, which keeps them out of lists and searches.
var uniqueJobKey = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(uniquejobs|sidekiq_unique):[0-9a-f]{32}(:EXISTS)?$`)
})

// mayLockJob is for a name without a lock word.
func mayLockJob(l *inspect.Lock) bool {
	var unscoped dialect.Libraries
	return unscoped.MayNameJob(l.ID.Key) && (l.IsCertain() || mayBeLockUnscoped(l))
}

// mayBeLockUnscoped classifies a key without the user's prefix, globs and statements, under which any data is a
// possible lock.
func mayBeLockUnscoped(l *inspect.Lock) bool {
	var unscoped dialect.Libraries
	mayBeLock := func(c inspect.Copy) bool {
		e, isStored := c.Entry()
		clues := dialect.Clues{Entry: e, Life: dialect.Endless}
		clues.Decoded, clues.By = dialect.Recognise(e)
		clues.Process = slices.ContainsFunc(l.Owners, func(o inspect.Owner) bool { return o.PID != 0 })
		ttl, expires := c.Expiry.Remaining(c.SampledAt)
		if expires {
			clues.Life = ttl
		}
		return isStored && unscoped.Identify(clues).Is != dialect.Data
	}
	return slices.ContainsFunc(l.Copies, mayBeLock)
}

// isUnprovenString reports a Redis string whose format does not prove that a lock library has written it.
func isUnprovenString(l *inspect.Lock) bool {
	return l.OnRedis() && l.Type == "string" && l.Confidence != dialect.Certain
}

// isKnownLock is false of a key that has only a lock word, as a library's loan ebook:lease:42 does too.
func isKnownLock(l *inspect.Lock) bool {
	return InLockPrefix(l) || l.Declared() || l.Confidence == dialect.Certain
}

// isGuess reports a string that neither its name nor the user's settings mark as a lock. Data has such values too.
func isGuess(l *inspect.Lock) bool {
	key := l.ID.Key
	if !isUnprovenString(l) || InLockPrefix(l) || dialect.SaysLock(key) || l.Declared() {
		return false
	}
	library, isKnown := dialect.ByName(l.Library)
	namesKey := func(glob string) bool { return dialect.Names(glob) && dialect.GlobMatches(glob, key) }
	return !isKnown || !slices.ContainsFunc(library.Patterns(), namesKey)
}

// hasSecretName goes by the name alone, since an API key can have the form of a library's token.
func hasSecretName(l *inspect.Lock) bool {
	return isUnprovenString(l) && dialect.NamedLikeSecret(l.ID.Key)
}

// mayBeCredential is true of vault:lease:token, and not of lock:session:7, which only guards a secret.
func mayBeCredential(l *inspect.Lock) bool {
	key := l.ID.Key
	return hasSecretName(l) && (!dialect.SaysLock(key) || dialect.NamesCredential(key))
}
