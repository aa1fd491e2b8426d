package releasecmd

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/release"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// What --force says about the holds that it has removed, since no prompt has shown them.

// writeRemoved names the holds that were deleted, as they were at the time of their read.
func (p *pass) writeRemoved(pg *output.Page, attempts []attempt, readAt time.Time) {
	warns := false
	for i := range attempts {
		a := &attempts[i]
		owner, wasRead := release.OwnerWith(a.Before, a.Token)
		if !wasRead || a.Count(inspect.OutReleased) == 0 {
			continue
		}
		var ttl text.Safe
		left, expires := owner.Expiry.Remaining(readAt)
		if owner.Expiry.Never {
			ttl = "no TTL"
		} else if expires {
			ttl = "TTL " + text.Duration(left)
		}
		holder := labelOfRemoved(pg, a.Before, &owner)
		age := ageOfHold(a.Before, owner, readAt)
		warns = warns || p.warnsOfHolder(a.Before, owner, age)
		pg.Line("  removed: %s", words.Join(", ", holder, ttl, age.Phrase()))
	}
	if warns {
		pg.Line("  The holder may still be running: a release does not stop it.")
	}
}

// warnsOfHolder reports whether to say that the holder may still be running. A script, or a user whose command has
// checked the holder, is told only if no age shows which hold was removed.
func (p *pass) warnsOfHolder(l *inspect.Lock, owner inspect.Owner, age lockdesc.Age) bool {
	if !p.f.IsReadByPerson() || p.ifHolderGone {
		return !age.IsKnown()
	}
	return !isLeftover(l, owner)
}

// isLeftover reports a token on one node of several. A larger minority may be what a restart has left of a running
// hold. Several tokens without a quorum may be a split, or one holder's in a format that differs per node.
func isLeftover(l *inspect.Lock, owner inspect.Owner) bool {
	isOnOneOfSeveral := len(owner.Votes) == 1 && len(l.Copies) > 1
	mayHaveQuorum := owner.Holds || l.State == inspect.Unknown
	holds := func(o inspect.Owner) bool { return o.Holds }
	mayBeSplit := len(l.Owners) > 1 && !slices.ContainsFunc(l.Owners, holds)
	return isOnOneOfSeveral && !mayHaveQuorum && !mayBeSplit
}

// labelOfRemoved describes a collection that names no holder, since its token is only a digest.
func labelOfRemoved(pg *output.Page, l *inspect.Lock, owner *inspect.Owner) text.Safe {
	part := l.UnknownHashPart(owner.Token)
	switch {
	case part == nil || owner.Name != "" || !dialect.IsHashToken(owner.Token):
		return lockdesc.ClientOf(l, owner).Label(pg.Format())
	case part.Type == "zset":
		return "the whole sorted set"
	}
	return "the whole " + text.Clean(part.Type)
}

// ageOfHold lets the user notice that a new holder was removed. A lock's own age is that of its first owner.
func ageOfHold(l *inspect.Lock, owner inspect.Owner, readAt time.Time) lockdesc.Age {
	first, _ := l.Holder()
	if first.Token != owner.Token {
		return lockdesc.Age{}
	}
	return lockdesc.AgeOf(l, readAt)
}
