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

// mayBeData reports whether the user must check that the key is a lock before releasing it. It uses the rule of dlock
// release. A trace cannot settle this, since a client that tries to lock a record's own key sends the same commands.
func (c Case) mayBeData() bool {
	return policy.NeedsCheck(c.Lock)
}

// dataWarning comes before each release of a key that may be data, and is otherwise "".
func (c Case) dataWarning() text.Safe {
	return onlyIf(c.mayBeData(), "First make sure in the code that this is a lock: data such as a daily key must not be deleted.")
}

// mustShowContent reports whether an answer may offer a release only if it shows what the key stores. The warning alone
// is enough if the key stores only a token, and clients release similar keys.
func (c Case) mustShowContent() bool {
	isReleasedByClients := c.Usual.Released > 0 || !c.Lock.MayBeData()
	return c.mayBePlainData() && (!isReleasedByClients || !c.storesMereToken())
}

func (c Case) storesMereToken() bool {
	return !c.Lock.StoresRecord() && !dialect.NamedLikeSecret(c.Lock.ID.Key)
}

// mayShowUnasked reports whether an answer may print the key's value although the user has not named the key. That
// holds for a plain token that dlock ls would show too.
func (c Case) mayShowUnasked() bool {
	owner, _ := c.Lock.Holder()
	_, isMasked := dialect.Masked(owner.Token)
	return c.Lock.Type == "string" && c.storesMereToken() && !isMasked
}

// contentHelps reports whether showing what the key stores helps the user to decide. A random token does not, since
// only its hash would be shown.
func (c Case) contentHelps() bool {
	isReadable := func(o inspect.Owner) bool {
		stored := dialect.Text(c.Lock.ID.Key, c.Lock.StoredToken(o.Token))
		return !dialect.StoresRandomToken(dialect.Clues{Entry: stored})
	}
	isRandomToken := c.Lock.Type == "string" && !slices.ContainsFunc(c.Lock.Owners, isReadable)
	return c.mustShowContent() || c.mayBePlainData() && !isRandomToken
}

// mayBePlainData is [Case.mayBeData], except for the collections of a known library. Those keep the library's own
// release, which also wakes the waiters.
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

// TokenReleases returns one release command for each token, if the answer's release covers several tokens. That release
// must prompt, so scripts need these instead. It is nil for any other answer.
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

// isWholeHash reports whether the key is an unknown hash that counts as one holder.
func (c Case) isWholeHash() bool {
	owner, _ := c.Lock.Holder()
	return dialect.IsHashToken(owner.Token) && c.Lock.IsUnknownHash()
}

// removesStored reports whether the answer offers to remove the entries that it shows, instead of a normal release.
func (c explainedLock) removesStored() bool {
	return c.mayBePlainData() && c.Run.Stored != nil && c.Run.Stored.key == c.Lock.ID.Key
}
