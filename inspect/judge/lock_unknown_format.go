package judge

import (
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Raw returns the entries of a copy that was read raw, or nil. They may be secrets; see [dialect.Raw.Shown].
func (c Copy) Raw() *dialect.Raw { return c.read.Raw() }

// Raw returns the key as it was read for a plan that removes one entry of an unknown format, and nil for other plans.
func (p Plan) Raw() *dialect.Raw {
	if p.from == nil || dialect.RawRequestFor(p.ID.Key, p.Token) == nil {
		return nil
	}
	return modelOf(*p.from, p.Token).Raw()
}

// Unrecognised reports whether etcd or ZooKeeper has something under the name that matches no lock
// recipe. Error describes it.
func (c Copy) Unrecognised() bool { return c.Answer == AnswerDenied && c.foreign }

// UnknownHashPart returns, as one entry, what the release of a token removes from a hash of no known library under the
// lock prefix. With [dialect.Libraries.AnyCollection], that may be a set too. It is nil for any other token. The
// content may be secret.
func (l *Lock) UnknownHashPart(token string) *dialect.Raw {
	for i := range l.Copies {
		read := l.Copies[i].read
		if read.Type() == "string" {
			continue
		}
		h, found := read.Holder(token)
		if found {
			return dialect.UnknownHashPart(read.Recognised().Dialect, read.Entry(), h.Token)
		}
	}
	return nil
}

// IsUnknownHash reports whether some owner has a [Lock.UnknownHashPart].
func (l *Lock) IsUnknownHash() bool {
	return slices.ContainsFunc(l.Owners, func(o Owner) bool { return l.UnknownHashPart(o.Token) != nil })
}

// PerNodeCopy returns, as one entry, the collection that has a token of a lock whose tokens differ between the nodes by
// design. Such a lock has owners only with [dialect.Libraries.AnyCollection]. It is nil for any other lock.
func (l *Lock) PerNodeCopy(token string) *dialect.Raw {
	hasQuorum := func(o Owner) bool { return len(o.Votes) >= l.Votes.Need }
	if slices.ContainsFunc(l.Owners, hasQuorum) {
		return nil
	}
	for i := range l.Copies {
		read := l.Copies[i].read
		_, found := read.Holder(token)
		if found && read.Recognised().Separate && read.Type() != "string" {
			return dialect.WholeCollection(read.Entry())
		}
	}
	return nil
}

// countPerNodeTokens makes an owner of each token of such a lock, so that its library's release applies on each node.
func (c *Case) countPerNodeTokens() {
	for n, b := range c.ballots {
		if c.answers[n].Reply == Separate && c.Libraries.ForcesHolder(b.Sample.Reading.Entry()) {
			c.answers[n].Reply = Stores
		}
	}
}

// isWholeHash reports whether a reading's token is only a digest of the hash that is stored.
func isWholeHash(r *evidence.Reading) bool {
	return r.Usable() && dialect.IsWholeHash(r.Recognised().Dialect, r.Recognised().Decoded)
}

func (t Tally) isOfHash() bool { return dialect.IsHashToken(t.Token) }

// discountDigests keeps the digests of whole hashes from counting as different holders: one holder may write a
// heartbeat, or each node's own time. They stay in the verdict, since a release compares them.
func (c *Case) discountDigests() {
	v := &c.verdict
	digests := countFunc(v.Tallies, Tally.isOfHash)
	if digests == 0 {
		return
	}
	answers := slices.Clone(c.answers)
	for n, b := range c.ballots {
		if b.wrongType() {
			answers[n].Reply = Foreign
		}
	}

	without := Judge(answers, c.Quorum)
	v.Strange = without.Strange
	if digests > 1 && len(without.Tallies) == 0 {
		without.Tallies = v.Tallies
		*v = without
	}
}
