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

// mayBeData is the decision of the release that the answer prints. No trace settles it: a client that tries to lock a
// record's own key sends the same commands, and the release of a similar key says nothing about this value.
func (c Case) mayBeData() bool {
	return policy.NeedsCheck(c.Lock)
}

// dataWarning comes before each release of a key that may be data, and is otherwise "".
func (c Case) dataWarning() text.Safe {
	return onlyIf(c.mayBeData(), "First make sure in the code that this is a lock: data such as a daily key must not be deleted.")
}

// mustShowContent reports whether a release needs an answer that shows what the key stores. The warning is
// enough for a mere token of a kind of key that clients release.
func (c Case) mustShowContent() bool {
	isReleasedByClients := c.Usual.Released > 0 || !c.Lock.MayBeData()
	return c.mayBePlainData() && (!isReleasedByClients || !c.storesMereToken())
}

func (c Case) storesMereToken() bool {
	return !c.Lock.StoresRecord() && !dialect.NamedLikeSecret(c.Lock.ID.Key)
}

// mayShowUnasked reports whether polling has read the key's whole value, and a list would show it too.
func (c Case) mayShowUnasked() bool {
	owner, _ := c.Lock.Holder()
	_, isMasked := dialect.Masked(owner.Token)
	return c.Lock.Type == "string" && c.storesMereToken() && !isMasked
}

// contentHelps reports whether the key's own answer shows what it stores. That of a random token is only a hash.
func (c Case) contentHelps() bool {
	isReadable := func(o inspect.Owner) bool {
		stored := dialect.Text(c.Lock.ID.Key, c.Lock.StoredToken(o.Token))
		return !dialect.StoresRandomToken(dialect.Clues{Entry: stored})
	}
	isRandomToken := c.Lock.Type == "string" && !slices.ContainsFunc(c.Lock.Owners, isReadable)
	return c.mustShowContent() || c.mayBePlainData() && !isRandomToken
}

// mayBePlainData leaves out a library's collections, whose own release also wakes the waiters.
func (c Case) mayBePlainData() bool {
	return c.mayBeData() && policy.MayBePrivate(c.Lock)
}

// client is the lock's first holder.
func (c Case) client() lockdesc.Client { return lockdesc.HoldersOf(c.Lock).First() }

// releases has one command for all tokens of a split lock, or for all fields of an unknown hash.
func (c explainedLock) releases() cmdline.Releases {
	isSplit := c.Lock.State == inspect.Split || c.Lock.Disputed()
	if c.Lock.OnRedis() && isSplit || c.isWholeHash() {
		return cmdline.ReleaseWhole(c.Lock, c.Snapshot.Target, c.Access)
	}
	return cmdline.Release(c.Lock, c.Snapshot.Target, c.Access)
}

// TokenReleases divides the release in an answer into a guarded command for each token, if it covers several and so
// must prompt. It is nil for any other answer.
func (w Writer) TokenReleases(c Case, a Answer) []text.Safe {
	if !a.hasRelease() || c.Lock.IsUnknownHash() { // the fields of that have their own releases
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

// removesStored reports whether the lock's release is that of the entries that its answer shows.
func (c explainedLock) removesStored() bool {
	return c.mayBePlainData() && c.Run.Stored != nil && c.Run.Stored.key == c.Lock.ID.Key
}
