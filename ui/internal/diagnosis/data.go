package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/release/policy"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// This file decides whether an answer treats its key as possible data.

// mayBeData reports whether the user must check that the key is a lock before releasing it, by the same rule as in
// dlock release. Traced attempts do not remove the doubt: a client that mistakenly uses the key of its data as a lock's
// key sends the same SET NX as it would to a real lock.
func (c Case) mayBeData() bool {
	return policy.NeedsCheck(c.Lock)
}

// dataWarning is the sentence that precedes a release command if the key may be data. It is "" for any other key.
func (c Case) dataWarning() text.Safe {
	return onlyIf(c.mayBeData(), "First make sure in the code that this is a lock: data such as a daily key must not be deleted.")
}

// mustShowContent reports whether an answer must print the key's content before it offers a release, because the key
// may be data. It is false if the key stores only a token and clients release similar keys; the warning to check the
// code first ([Case.dataWarning]) is then enough.
func (c Case) mustShowContent() bool {
	isReleasedByClients := c.Usual.Released > 0 || !c.Lock.MayBeData()
	return c.mayBePlainData() && (!isReleasedByClients || !c.storesMereToken())
}

func (c Case) storesMereToken() bool {
	return !c.Lock.StoresRecord() && !dialect.NamedLikeSecret(c.Lock.ID.Key)
}

// mayShowUnasked reports whether an answer may print the key's value although the user has not named the key. This is
// allowed only for a string with a token that is not masked, which dlock ls would print too.
func (c Case) mayShowUnasked() bool {
	owner, _ := c.Lock.Holder()
	_, isMasked := dialect.Masked(owner.Token)
	return c.Lock.Type == "string" && c.storesMereToken() && !isMasked
}

// contentHelps reports whether printing the key's content helps the user to tell a lock from data. A random token
// usually does not help, since dlock prints only its hash.
func (c Case) contentHelps() bool {
	isReadable := func(o inspect.Owner) bool {
		stored := dialect.Text(c.Lock.ID.Key, c.Lock.StoredToken(o.Token))
		return !dialect.StoresRandomToken(dialect.Clues{Entry: stored})
	}
	isRandomToken := c.Lock.Type == "string" && !slices.ContainsFunc(c.Lock.Owners, isReadable)
	return c.mustShowContent() || c.mayBePlainData() && !isRandomToken
}

// mayBePlainData is [Case.mayBeData], but false for a hash or other collection in a known library's format. Such a key
// is released as its library would release it, which also wakes the waiters, and not by removing raw entries.
func (c Case) mayBePlainData() bool {
	return c.mayBeData() && policy.MayBePrivate(c.Lock)
}

// client is the lock's first holder.
func (c Case) client() lockdesc.Client { return lockdesc.HoldersOf(c.Lock).First() }

// releases returns the commands that release the lock. One command covers all tokens of a split lock, or all fields of
// an unknown hash.
func (c explainedLock) releases() cmdline.Releases {
	isSplit := c.Lock.State == inspect.Split || c.Lock.Disputed()
	if c.Lock.OnRedis() && isSplit || c.isWholeHash() {
		return cmdline.ReleaseWhole(c.Lock, c.Snapshot.Target, c.Access)
	}
	return cmdline.Release(c.Lock, c.Snapshot.Target, c.Access)
}

// TokenReleases returns one release command for each token, if the answer's own command releases several tokens at
// once. The answer's command asks for confirmation on a terminal, so a script needs these commands instead. The result
// is nil for any other answer.
func (w Writer) TokenReleases(c Case, a Answer) []text.Safe {
	if !a.hasRelease() || c.Lock.IsUnknownHash() { // each field of such a hash has its own release
		return nil
	}
	whole := explainedLock{Writer: w, Case: c}.releases()
	isWhole := func(s Step) bool { return slices.Equal(s.Commands, whole.Commands) }
	if !whole.NeedsTerminal || !slices.ContainsFunc(a.Steps, isWhole) {
		return nil
	}
	return cmdline.ReleaseEach(c.Lock, w.Snapshot.Target, w.Access).Commands
}

// isWholeHash reports whether the key is a hash in an unknown format whose fields together are treated as one holder.
// Its token is then a digest of all the fields.
func (c Case) isWholeHash() bool {
	owner, _ := c.Lock.Holder()
	return dialect.IsHashToken(owner.Token) && c.Lock.IsUnknownHash()
}

// removesStored reports whether the answer offers to remove the entries that it shows, instead of a normal release.
func (c explainedLock) removesStored() bool {
	return c.mayBePlainData() && c.Run.Stored != nil && c.Run.Stored.key == c.Lock.ID.Key
}
