package judge

import "dlock/inspect/dialect"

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
	libraries, narrowed := c.Libraries.ForMasking(c.id.Key)
	for _, b := range c.ballots {
		if c.isOnlyAssumedLock(b) || narrowed && c.isNoLockTo(libraries, b) {
			c.track.opaque = true
			return
		}
		if e := b.Sample.Reading.Entry(); e.HasValue {
			e.Key = c.id.Key
			c.track.opaque = !libraries.Shows(e, b.Sample.Reading.Recognised().Decoded)
			if c.track.opaque {
				return
			}
		}
	}
}

// isOnlyAssumedLock reports whether a node's copy would be no lock without [Rules.AssumedLocks].
func (c *Case) isOnlyAssumedLock(b *Ballot) bool {
	if !dialect.MatchesAny(c.AssumedLocks, c.id.Key) {
		return false
	}
	undeclared := *c.Libraries
	undeclared.Locks = nil
	return c.isNoLockTo(&undeclared, b)
}

// isNoLockTo reports whether a node has a copy that these libraries do not take for a lock.
func (c *Case) isNoLockTo(libraries *dialect.Libraries, b *Ballot) bool {
	return b.Sampled && !b.Sample.Free() && b.Sample.Identify(libraries, c.id.Key, c.track.fullTTL).Is != dialect.Lock
}

// showsName reports whether the name in a masked value may be shown, such as worker-7 before a random part.
func (c *Case) showsName(name string) bool {
	mayBeSecret := dialect.MatchesAny(c.AssumedLocks, c.id.Key) && dialect.NamedLikeSecret(c.id.Key)
	if c.Libraries != nil && !dialect.SaysLock(c.id.Key) {
		_, narrowed := c.Libraries.ForMasking(c.id.Key)
		mayBeSecret = mayBeSecret || narrowed
	}
	return c.track.identity.Is == dialect.Lock && dialect.LockForm(name) && !mayBeSecret
}

// maskNames drops what was parsed from the value, which may be all of it. It runs
// before findings and events quote a name.
func (c *Case) maskNames() {
	if !c.masks() {
		return
	}
	for i := range c.lock.Owners {
		if o := &c.lock.Owners[i]; !c.showsName(o.Name) {
			o.Name = ""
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
