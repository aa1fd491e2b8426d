package judge

import (
	"slices"

	"dlock/inspect/dialect"
)

// This file replaces values with their hashes. A key that is not certainly a lock, or is one
// only by its name, may hold a secret. Masking each Lock and Event here means that no output can forget to.
// A release by hash compares the stored value; see [evidence.Reading.Release].

// masks reports whether the key's current value must be masked.
func (c *Case) masks() bool {
	return c.Mask && (c.track.identity.Is != dialect.Lock || c.track.opaque)
}

// classifyValues records whether some node has a value that a search must not show. Without a value the
// last result stays, since an ended lock still names its last holder.
func (c *Case) classifyValues() {
	if !c.Mask || c.Libraries == nil {
		return
	}
	libraries, _ := c.declaredLibraries().ForMasking(c.id.Key)
	if libraries != c.Libraries && c.isNoLockTo(libraries) {
		c.track.opaque = true
		return
	}
	for _, b := range c.ballots {
		if e := b.Sample.Reading.Entry(); e.HasValue {
			e.Key = c.id.Key
			c.track.opaque = !libraries.Shows(e, b.Sample.Reading.Recognised().Decoded)
			if c.track.opaque {
				return
			}
		}
	}
}

func (c *Case) isAssumedLock() bool { return dialect.MatchesAny(c.AssumedLocks, c.id.Key) }

// declaredLibraries lacks the globs of [Rules.AssumedLocks], so that naming a key does not change its mask.
func (c *Case) declaredLibraries() *dialect.Libraries {
	if !c.isAssumedLock() {
		return c.Libraries
	}
	isAssumed := func(glob string) bool { return slices.Contains(c.AssumedLocks, glob) }
	declared := *c.Libraries
	if slices.ContainsFunc(declared.Locks, isAssumed) { // they are copies of the user's globs in Named
		declared.Locks = slices.DeleteFunc(slices.Clone(declared.Locks), isAssumed)
	} else {
		declared.Named = slices.DeleteFunc(slices.Clone(declared.Named), isAssumed)
	}
	return &declared
}

// isNoLockTo reports whether the key is stored, and these libraries take no node's copy for a lock.
func (c *Case) isNoLockTo(libraries *dialect.Libraries) bool {
	isStored := false
	for _, b := range c.ballots {
		if !b.Sampled || b.Sample.Free() {
			continue
		}
		isStored = true
		isLock := b.Sample.Identify(libraries, c.id.Key, c.track.fullTTL).Is == dialect.Lock
		if isLock || b.Sample.MayBeRedlock(libraries, c.id.Key) && c.onAnotherNode(b) {
			return false
		}
	}
	return isStored
}

// nameInMasked is the name that may be shown of a masked token, such as worker-7 before a random part, or "".
func (c *Case) nameInMasked(token, parsed string) string {
	if c.track.identity.Is != dialect.Lock && !c.isAssumedLock() {
		return ""
	}
	return dialect.NameInMasked(c.id.Key, token, parsed)
}

// maskNames drops what was parsed from the value, which may be all of it. It runs
// before findings and events quote a name.
func (c *Case) maskNames() {
	if !c.masks() {
		return
	}
	for i := range c.lock.Owners {
		o := &c.lock.Owners[i]
		o.Name = c.nameInMasked(o.Token, o.Name)
		if o.Name == "" {
			o.Host = ""
			o.PID = 0
			o.Thread = ""
		}
	}
}

// maskValues runs last, since the rules compare the lock's tokens with the nodes' replies.
func (c *Case) maskValues() {
	if !c.masks() {
		return
	}
	l := c.lock
	for i := range l.Owners {
		l.Owners[i].Token = dialect.Mask(l.Owners[i].Token)
	}
	for i := range l.Copies {
		one := &l.Copies[i]
		one.Token = dialect.Mask(one.Token)
		for n := range one.Tokens {
			one.Tokens[n] = dialect.Mask(one.Tokens[n])
		}
	}
}

// masksHolder is masks for the token of an event, which may be the key's previous value.
// That one keeps the form in which it was shown, so that the end of a hold matches its start.
func (c *Case) masksHolder(h holder) bool {
	if h.held && h == c.track.holder {
		return c.track.masked
	}
	return c.masks()
}
