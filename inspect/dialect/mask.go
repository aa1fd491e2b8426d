package dialect

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
)

const (
	maskPrefix = "sha256:"
	maskDigits = 16
)

// Mask returns what is shown instead of a value that may be a secret: the start of its
// hash. A value such as 1 or locked is no secret and is returned as it is.
func Mask(value string) string {
	if value == "" || Filler(value) {
		return value
	}
	return fingerprint(value)
}

func fingerprint(value string) string { return maskPrefix + HashOf(value) }

// HashOf is the hash in the [Mask] of a value.
func HashOf(value string) string {
	sum := sha256.Sum256([]byte(value))
	return hex.EncodeToString(sum[:maskDigits/2])
}

// Masked returns the hash in a token that [Mask] or [HideHashes] has made.
func Masked(token string) (hash string, ok bool) {
	if IsHidden(token) {
		return token[len(hiddenPrefix):], true
	}
	hash, ok = strings.CutPrefix(token, maskPrefix)
	return hash, ok && isHex(hash, maskDigits)
}

// IsHash reports whether a token stands for a value: it is [Masked], or the digest of a whole hash.
func IsHash(token string) bool {
	_, isMasked := Masked(token)
	return isMasked || IsHashToken(token)
}

// MaskedCommand is [Release.Command] with the token masked. It is for display only.
func (r Release) MaskedCommand(token string) string {
	r.args = slices.Clone(r.args)
	for i, arg := range r.args {
		if arg == token {
			r.args[i] = Mask(token)
		}
	}
	return r.Command()
}
