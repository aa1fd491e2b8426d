package trace

import (
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// classify has package dialect decide what the key is from the first usable string written to it, as it
// does for a key that is read from a server. Collections are skipped: a command shows only one member.
func (l *lock) classify(value string, o *op) {
	if l.format != nil || o.until == 0 || len(value) > dialect.MaxToken {
		return
	}
	s := evidence.Sample{Presence: evidence.Present, Never: o.until == never, Life: o.until - o.at}
	s.Reading = evidence.Decode(dialect.Text(l.key, value), *l.formats)
	if l.format = new(s.Identify(l.formats, l.key, 0).Is); l.Libraries != nil {
		l.identity = l.format
	}
}

// looksLikeLock goes by the classifier, and by the name alone where that is missing or undecided.
func (l *lock) looksLikeLock() bool {
	if l.identity == nil || *l.identity == dialect.Perhaps {
		return l.IsLock(l.key)
	}
	return *l.identity == dialect.Lock
}

func (l *lock) isLock() bool { return !l.data && (l.inferred() || l.looksLikeLock()) }

// inferred reports whether clients use the key as a lock, which no name or value can show.
func (l *lock) inferred() bool {
	const minTurns = 5 // in which a host acquires the key and deletes only its own
	takesTurns := l.ownReleases >= minTurns && len(l.acquirers) > 1 && l.handovers == 0 && !l.isFlag()
	return l.checked || l.retries.contended || takesTurns
}

// mayBeLock reports whether a key is listed although it gets no findings. Without the classifier,
// the caller reads it to decide.
func (l *lock) mayBeLock() bool {
	if l.identity != nil {
		return *l.identity == dialect.Perhaps && l.inRegularUse()
	}
	return l.Libraries == nil && !l.data && l.retries.enough() && !l.retries.stored
}

// group is how the holds of all keys of one kind have ended. One hold cannot distinguish an overrun from a
// key that is meant to expire, or a lock from a flag that any host clears.
type group struct {
	// released counts the holds that their clients gave up, and late those among them that had expired.
	released, expired, late int
	// unpaired counts the DEL commands that follow no acquisition or attempt of their sender.
	unpaired int
	// sameConnection counts the DEL commands on the holder's connection. pooled says that one came on
	// another connection of that host, or that a holder's connection also carried an attempt.
	sameConnection int
	pooled         bool
	// releasesUnheld says that clients also release what they do not hold: twice, or after a failed attempt.
	releasesUnheld bool
}

// groupOf returns the group of a key. Beyond a bound, each further key has its own.
func (t *table) groupOf(key string) *group {
	name := dialect.GroupOf(key)
	g := t.groups[name]
	if g == nil {
		if g = new(group); len(t.groups) < maxCached {
			t.groups[name] = g
		}
	}
	return g
}

func (g *group) abandoned() int { return max(0, g.expired-g.late) }

// keepsConnections reports whether holders are known to have a connection of their own.
func (g *group) keepsConnections() bool { return g.sameConnection >= 3 && !g.pooled }

// isFlag reports whether a key with a constant value is set and cleared without regard to a holder.
func (l *lock) isFlag() bool {
	const lockPerFlag = 4 // releases that outweigh one sign of a flag
	return !l.storesTokens && !l.scripted && lockPerFlag*(l.group.unpaired+l.group.abandoned()) > l.group.released
}

// isUsuallyReleased reports whether an expiry is an exception in the key's group. Keys that are meant
// to expire rarely store a token, so one with a constant value needs ten times as many releases.
func (l *lock) isUsuallyReleased() bool {
	const constantRecord = 10
	need := max(1, l.group.abandoned())
	if !l.storesTokens {
		need *= constantRecord
	}
	return l.group.released >= need && !l.isFlag()
}
