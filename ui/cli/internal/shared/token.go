package shared

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// TokenHash is the token_sha256 of the audit log. A token that is masked has the same as the value behind it.
func TokenHash(token string) string {
	hash, isMasked := dialect.Masked(token)
	if isMasked {
		return hash
	}
	return dialect.HashOf(token)
}

// RandomTokenHash is the [TokenHash] of a token, or empty if its value could be guessed from that. Of a token that is
// a hash, only the lock that has it knows that. The lock may be nil.
func RandomTokenHash(l *inspect.Lock, token string) Text {
	isRandom := token != "" && !dialect.Filler(token) && !dialect.IsGuessable(token)
	if dialect.IsHash(token) {
		isStored := l != nil && slices.ContainsFunc(l.Owners, func(o inspect.Owner) bool { return o.Token == token })
		isRandom = isStored && !l.HasGuessableValue() && !dialect.IsHidden(token)
	}
	if !isRandom {
		return Text{}
	}
	return Text{TokenHash(token)}
}
