package diagnosis

import (
	"dlock/inspect/dialect"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/lockdesc"
)

// This file decides whether an answer treats its key as possible data.

// mayBeData reports whether only the user's naming or refused attempts make a lock of the key. A release in its group
// settles that, except under the name of a secret, which clients delete too when they replace it.
func (c Case) mayBeData() bool {
	l := c.Lock
	hasSecretName := dialect.NamedLikeSecret(l.ID.Key)
	if l.MayBeData() {
		return c.Usual.Released == 0 || hasSecretName
	}
	// An API key can have the form of a library's token.
	isLockByForm := l.Type == "string" && l.Confidence != dialect.Certain && !dialect.SaysLock(l.ID.Key)
	return isLockByForm && hasSecretName && c.Usual.Released == 0
}

// mayBePlainData leaves out a library's collections, whose own release also wakes the waiters.
func (c Case) mayBePlainData() bool {
	return c.mayBeData() && cmdline.MayStoreData(c.Lock)
}

// client is the lock's first holder.
func (c Case) client() lockdesc.Client { return lockdesc.HoldersOf(c.Lock).First() }

func (c explainedLock) releases() cmdline.Releases {
	return cmdline.Release(c.Lock, c.Snapshot.Target, c.Access)
}

// removesStored reports whether the lock's release is that of the entries that its answer shows.
func (c explainedLock) removesStored() bool {
	return c.mayBePlainData() && c.Run.Stored != nil && c.Run.Stored.key == c.Lock.ID.Key
}
