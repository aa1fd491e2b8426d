package lockdesc

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// WithLastHolder returns the lock with only the owner that was last seen with a quorum, if an attempt on the
// remaining nodes has taken that owner's place.
func WithLastHolder(l *inspect.Lock) *inspect.Lock {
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
