package diagnosis

import (
	"slices"

	"dlock/inspect/dialect"
	"dlock/ui/internal/cmdline"
)

// This file keeps the value of a key that may be data out of its answer.

// mayBeData reports whether only the user's naming or refused attempts make a lock of the key. A release in its group
// settles that, except under the name of a secret, which clients delete too when they replace it.
func (c Case) mayBeData() bool {
	l := c.Lock
	hasSecretName := dialect.NamedLikeSecret(l.ID.Key)
	if !l.SureWithoutGlob() {
		return c.Usual.Released == 0 || hasSecretName
	}
	// An API key can have the form of a library's token.
	isLockByForm := l.Type == "string" && l.Confidence != dialect.Certain && !dialect.SaysLock(l.ID.Key)
	return isLockByForm && hasSecretName && c.Usual.Released == 0
}

// mayBePlainData leaves out a library's collections, whose own release also wakes the waiters.
func (c Case) mayBePlainData() bool {
	isPlain := c.Lock.Type == "string" || c.Lock.Library == dialect.Unknown
	return c.mayBeData() && c.Lock.OnRedis() && isPlain
}

// withoutSecretNames drops the holders' names that were parsed from a value that may be a secret.
func (c Case) withoutSecretNames() Case {
	if !c.mayBePlainData() {
		return c
	}
	l := *c.Lock
	l.Owners = slices.Clone(l.Owners)
	for i := range l.Owners {
		o := &l.Owners[i]
		if dialect.NamedLikeSecret(l.ID.Key) || !dialect.LockForm(o.Name) && !dialect.LockForm(o.Token) {
			o.Name = ""
			o.Host = ""
		}
	}
	c.Lock = &l
	return c
}

// releases returns the commands that release the lock by its token, or by the hash of a value that may be data.
func (c explainedLock) releases() cmdline.Releases {
	if c.mayBePlainData() {
		return cmdline.ReleaseMasked(c.Lock, c.Snapshot.Target, c.Access)
	}
	return cmdline.Release(c.Lock, c.Snapshot.Target, c.Access)
}

// removesStored reports whether the lock's release is that of the entries that its answer shows.
func (c explainedLock) removesStored() bool {
	return c.mayBePlainData() && c.Run.Stored != nil && c.Run.Stored.key == c.Lock.ID.Key
}
