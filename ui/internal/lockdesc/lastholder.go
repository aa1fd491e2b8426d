package lockdesc

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// WithLastHolder returns the lock with only the owner that was last seen with a quorum, if an attempt on the
// remaining nodes has taken that owner's place. After a loss it is [WithLostHolder].
func WithLastHolder(l *inspect.Lock) *inspect.Lock {
	if l.State != inspect.Unknown {
		return WithLostHolder(l)
	}
	inOutage := l.LacksQuorum() && l.Votes.Unreachable < l.Votes.Of
	mayBeAttempt := func(o inspect.Owner) bool { return l.MayBeAttempt(&o) }
	if !inOutage || l.Shared || !slices.ContainsFunc(l.Owners, mayBeAttempt) {
		return l
	}
	candidates := slices.Clone(l.Owners)
	for _, c := range l.Copies {
		if c.HasToken {
			candidates = append(candidates, inspect.Owner{
				Token:  c.Token,
				Name:   nameInHistory(l, c.Token),
				Expiry: lastExpiry(l, c.Token),
			})
		}
	}
	i := slices.IndexFunc(candidates, func(o inspect.Owner) bool {
		return !l.MayBeAttempt(&o) && !l.IsFormerHolder(&o)
	})
	if i < 0 {
		return l
	}
	held := *l
	held.Owners = candidates[i : i+1]
	held.Expiry = candidates[i].Expiry
	return &held
}

// WithLostHolder returns the lock with its [inspect.Lock.LostHolder] as the first owner, if it has one. A rival follows
// while nodes store its token, since the votes and the TTL are the rival's.
func WithLostHolder(l *inspect.Lock) *inspect.Lock {
	lost, found := l.LostHolder()
	if !found || beginsWithLostHolder(l) {
		return l
	}
	held := *l
	held.Owners = []inspect.Owner{lost}
	if l.State != inspect.Expired {
		held.Owners = append(held.Owners, l.Owners...)
	}
	return &held
}

// beginsWithLostHolder reports whether [WithLostHolder] has put a holder before the lock's rival.
func beginsWithLostHolder(l *inspect.Lock) bool {
	return len(l.Owners) > 0 && isLostHolder(l, &l.Owners[0])
}

func isLostHolder(l *inspect.Lock, o *inspect.Owner) bool {
	lost, found := l.LostHolder()
	return found && o.Token == lost.Token
}

func lastExpiry(l *inspect.Lock, token string) (end inspect.Expiry) {
	for _, c := range l.Copies {
		if c.Stores(token) {
			end = evidence.Later(end, c.Expiry)
		}
	}
	return end
}

func nameInHistory(l *inspect.Lock, token string) string {
	for i := range l.History {
		if l.History[i].Token == token {
			return l.History[i].Owner
		}
	}
	return ""
}

// LastHold is that of a free lock. It has only an end, unless a trace has seen one that was too short
// for a poll to find.
func LastHold(l *inspect.Lock) (last inspect.TracedHold) {
	lost, isLost := l.LostHolder()
	if isLost { // the key has stayed longer, with a rival's token
		last.End = lost.Loss.At
		return last
	}
	if l.Traced != nil {
		for _, h := range l.Traced.Holds {
			isUnpolled := len(l.Owners) == 0 || h.Start.After(l.GoneAt)
			if isUnpolled && h.End.After(last.End) {
				last = h
			}
		}
	}
	if l.GoneAt.After(last.End) {
		last.End = l.GoneAt
	}
	return last
}
