package releasecmd

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/lockcore/typed"
)

// When a release frees a whole key, and not just one token.

// takesEveryToken reports whether all tokens of a lock are meant: with --force, or at the prompt if it is split or an
// unknown hash.
func (o options) takesEveryToken(l *inspect.Lock) bool {
	if o.hasToken || o.hasOwner || !l.OnRedis() {
		return false
	}
	asksAboutKey := o.isInteractive && !o.conditional()
	return o.force || asksAboutKey && (l.Disputed() || l.IsUnknownHash())
}

// mayDeleteHash reports whether an unknown hash can be released. A condition or a name does not show that it is a lock.
func (o options) mayDeleteHash() bool {
	return o.force || !o.isList && (o.hasToken || o.isInteractive && !o.conditional())
}

// missesHash reports whether a key is one whole hash on all nodes that have it, and the options cannot select that.
// "A different holder" would be wrong: a token or a name may well be in one of its fields.
func (o options) missesHash(l *inspect.Lock) bool {
	hasToken := slices.ContainsFunc(l.Owners, func(one inspect.Owner) bool { return !dialect.IsHashToken(one.Token) })
	return l.IsUnknownHash() && !hasToken && !dialect.IsHashToken(typed.Word(o.token))
}

func refusedHash(l *inspect.Lock, token string) attempt {
	return refused(l, token, "its library is unknown and the key is a hash, which may be data; "+
		"if it is a lock, use dlock release KEY --force")
}

// withoutHashes drops the owners that are unknown hashes if a node has a token too, since only that can be meant.
func withoutHashes(l inspect.Lock) inspect.Lock {
	if len(l.Owners) < 2 {
		return l
	}
	isHash := func(o inspect.Owner) bool { return dialect.IsHashToken(o.Token) }
	tokens := slices.DeleteFunc(slices.Clone(l.Owners), isHash)
	if len(tokens) > 0 {
		l.Owners = tokens
	}
	return l
}

// countAsked is how many locks a prompt is about. A list has a row for each token, and counts those.
func (o options) countAsked(meant []*attempt) int {
	if o.isList {
		return len(meant)
	}
	return 1
}
