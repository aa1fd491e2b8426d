package judge

import (
	"slices"

	"dlock/inspect/dialect"
)

// This file replaces values with their hashes. A key that is not certainly a lock, or is one
// only by its name, may hold a secret. Masking each Lock and Event here means that no output can forget to.
// A release by hash compares the stored value; see [evidence.Reading.Release].

// valueForm says what a key's values mean for its mask.
type valueForm uint8

const (
	usualValue  valueForm = iota // shown if the key is a lock
	opaqueValue                  // may be a secret even then
	nameValue                    // only a holder's name, which a mask would not hide
)

// masks reports whether the key's current value must be masked.
func (c *Case) masks() bool {
	form := c.track.valueForm
	if !c.Mask || form == nameValue {
		return false
	}
	return form == opaqueValue || c.track.identity.Is != dialect.Lock && !c.showsPossibleToken()
}

// showsPossibleToken reports whether [Rules.ShowsPossibleTokens] applies to the key.
func (c *Case) showsPossibleToken() bool {
	if !c.ShowsPossibleTokens || c.track.identity.Is != dialect.Perhaps || dialect.NamedLikeSecret(c.id.Key) {
		return false
	}
	return !slices.ContainsFunc(c.ballots, func(b *Ballot) bool {
		return b.mayStoreKey() && !dialect.IsPlainToken(b.Sample.Reading.Entry())
	})
}

// mask returns the hash of a value, and notes if that would give the value away.
func (c *Case) mask(value string) string {
	c.track.isGuessable = c.track.isGuessable || dialect.IsGuessable(value)
	return dialect.Mask(value)
}

// classifyValues records the form of the nodes' values. While no node stores the key the last result stays, since an
// ended lock still names its last holder.
func (c *Case) classifyValues() {
	if !c.Mask || c.Libraries == nil {
		return
	}
	tr := c.track
	isStored := slices.ContainsFunc(c.ballots, (*Ballot).mayStoreKey)
	if isStored && tr.valueForm == nameValue {
		tr.valueForm = opaqueValue // until a value says otherwise
	}
	c.checkValues(isStored)
	if isStored && c.masks() && c.storesOnlyNames() {
		tr.valueForm = nameValue
	}
	tr.isGuessable = tr.isGuessable || slices.ContainsFunc(c.ballots, c.hasGuessableDigest)
}

func (c *Case) hasGuessableDigest(b *Ballot) bool {
	if !b.mayStoreKey() || !isWholeHash(b.Sample.Reading) {
		return false
	}
	e := b.Sample.Reading.Entry()
	e.Key = c.id.Key
	return dialect.HasGuessableDigest(e)
}

func (b *Ballot) mayStoreKey() bool { return b.Sampled && !b.Sample.Free() }

// checkValues records whether some node has a value that must not be shown. Without a value the last result stays.
func (c *Case) checkValues(isStored bool) {
	libraries, _ := c.declaredLibraries().ForMasking(c.id.Key)
	mayBeLockByName := libraries != c.Libraries || c.isNamedInFull()
	if isStored && mayBeLockByName && !c.isLockTo(libraries) {
		c.track.valueForm = opaqueValue
		return
	}
	for _, b := range c.ballots {
		e := b.Sample.Reading.Entry()
		if !e.HasValue {
			continue
		}
		e.Key = c.id.Key
		if !libraries.Shows(e, b.Sample.Reading.Recognised().Decoded) {
			c.track.valueForm = opaqueValue
			return
		}
		c.track.valueForm = usualValue
	}
}

// isNamedInFull reports whether a statement or another machine names the key, which can make a lock of data.
func (c *Case) isNamedInFull() bool { return c.isStatedKey() || c.LocksElsewhere[c.id.Key] }

func (c *Case) storesOnlyNames() bool {
	return !slices.ContainsFunc(c.ballots, func(b *Ballot) bool {
		value := b.Sample.Reading.Entry().Value
		h, _ := b.Sample.Reading.Holder(value)
		isName := value != "" && c.nameInMasked(value, h.Owner) == value
		return b.mayStoreKey() && !isName && !isWholeHash(b.Sample.Reading) // that shows only a digest and a name
	})
}

func (c *Case) isAssumedLock() bool { return dialect.MatchesAny(c.AssumedLocks, c.id.Key) }

// declaredLibraries lacks the globs of [Rules.AssumedLocks], so that naming a key does not change its mask.
func (c *Case) declaredLibraries() *dialect.Libraries {
	if !c.isAssumedLock() {
		return c.Libraries
	}
	isAssumed := func(glob string) bool { return slices.Contains(c.AssumedLocks, glob) }
	declared := *c.Libraries
	// Those in Locks are copies of the user's globs in Named.
	isOnlyAssumed := func(glob string) bool { return isAssumed(glob) && !slices.Contains(c.Libraries.Locks, glob) }
	declared.Locks = slices.DeleteFunc(slices.Clone(declared.Locks), isAssumed)
	declared.Named = slices.DeleteFunc(slices.Clone(declared.Named), isOnlyAssumed)
	return &declared
}

// isLockTo reports whether these libraries take some node's copy for a lock.
func (c *Case) isLockTo(libraries *dialect.Libraries) bool {
	return slices.ContainsFunc(c.ballots, func(b *Ballot) bool {
		if !b.mayStoreKey() {
			return false
		}
		isLock := b.Sample.Identify(libraries, c.id.Key, c.track.fullTTL).Is == dialect.Lock
		return isLock || b.Sample.MayBeRedlock(libraries, c.id.Key) && c.onAnotherNode(b)
	})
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
		l.Owners[i].Token = c.mask(l.Owners[i].Token)
	}
	for i := range l.Copies {
		one := &l.Copies[i]
		one.Token = c.mask(one.Token)
		for n := range one.Tokens {
			one.Tokens[n] = c.mask(one.Tokens[n])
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
