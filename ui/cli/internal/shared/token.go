package shared

import (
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

// RandomTokenHash is the [TokenHash] of a lock's only owner, unless its value could be guessed from that.
func RandomTokenHash(l *inspect.Lock) (hash Text, isRandom bool) {
	owners := inspect.Snapshot{Locks: []*inspect.Lock{l}}.WithoutGuessableHashes().Locks[0].Owners
	if len(owners) != 1 {
		return hash, false
	}
	token := owners[0].Token
	_, isMasked := dialect.Masked(token)
	isGuessable := !isMasked && (token == "" || dialect.Filler(token) || dialect.IsGuessable(token))
	if isGuessable || dialect.IsHidden(token) {
		return hash, false
	}
	return Text{TokenHash(token)}, true
}
