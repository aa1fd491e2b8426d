package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/lockdesc"
)

// This file keeps the value of a key that may be data out of its answer.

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

// isSecret reports whether an owner's value, and so the name that was parsed from it, may be a secret.
func (c Case) isSecret(o inspect.Owner) bool {
	if !cmdline.MayStoreData(c.Lock) {
		return false
	}
	hasSecretName := dialect.NamedLikeSecret(c.Lock.ID.Key)
	hasLockForm := o.Name != "" && dialect.LockForm(o.Name) || dialect.LockForm(o.Token)
	if hasLockForm {
		return hasSecretName && c.mayBeData()
	}
	return hasSecretName || c.mayBeData()
}

// HasSecretHolder reports whether the name of a holder, as in a table or a chart, may reveal a secret.
func (c Case) HasSecretHolder() bool {
	return slices.ContainsFunc(c.Lock.Owners, func(o inspect.Owner) bool { return o.Called() != "" && c.isSecret(o) })
}

// withoutSecretNames drops the holders' names that may reveal a secret.
func (c Case) withoutSecretNames() Case {
	if !slices.ContainsFunc(c.Lock.Owners, c.isSecret) {
		return c
	}
	l := *c.Lock
	l.Owners = slices.Clone(l.Owners)
	for i, o := range l.Owners {
		if c.isSecret(o) {
			l.Owners[i].Name = ""
			l.Owners[i].Host = ""
		}
	}
	c.Lock = &l
	return c
}

// client is the lock's first holder, masked if its value may be a secret.
func (c Case) client() lockdesc.Client {
	client := lockdesc.HoldersOf(c.Lock).First()
	o, _ := c.Lock.Holder()
	if c.isSecret(o) {
		return client.WithMask()
	}
	return client
}

func (c explainedLock) releases() cmdline.Releases {
	return cmdline.Release(c.Lock, c.Snapshot.Target, c.Access)
}

// removesStored reports whether the lock's release is that of the entries that its answer shows.
func (c explainedLock) removesStored() bool {
	return c.mayBePlainData() && c.Run.Stored != nil && c.Run.Stored.key == c.Lock.ID.Key
}
