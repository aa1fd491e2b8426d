package judge

import (
	"time"

	"dlock/inspect/dialect"
)

// This file converts between the forms of an owner's token, which are equal for an unmasked lock in Redis.

// ReleaseToken is the form of an owner's token to show for a later release. In PostgreSQL
// it also names the holder's open transaction.
func (l *Lock) ReleaseToken(token string) string {
	listing := l.listing()
	if listing != nil && listing.ReleaseTokens[token] != "" {
		return listing.ReleaseTokens[token]
	}
	return token
}

// StoredToken is the value behind an owner's token that is a hash, see [dialect.Mask], and
// otherwise the token itself. It may be a secret: do not show it.
func (l *Lock) StoredToken(token string) string {
	if _, masked := dialect.Masked(token); masked {
		for i := range l.Copies {
			if h, ok := l.Copies[i].read.Holder(token); ok {
				return h.Token
			}
		}
	}
	return token
}

// ResolveToken returns the Owner.Token that a token in any form refers to, or given if there is no such owner.
func (l *Lock) ResolveToken(given string) string {
	hash := dialect.Mask(given)
	for i := range l.Owners {
		token := l.Owners[i].Token
		if given == token || hash == token {
			return token
		}
		if given == dialect.Mask(token) || given == l.ReleaseToken(token) {
			return token
		}
	}
	return given
}

// LastStatement is when the PostgreSQL session of an owner's token last began or ended a statement, by the
// server's clock. It is zero if that is unknown.
func (l *Lock) LastStatement(token string) time.Time {
	listing := l.listing()
	if listing == nil {
		return time.Time{}
	}
	return listing.Statements[token]
}
