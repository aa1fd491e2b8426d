package dialect

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// A [Mask] has no salt, so that any later dlock accepts it as a token. Trying all PINs therefore finds the one behind
// it. This file has what replaces such a mask in what is stored or served.

const hiddenPrefix = "hidden:"

// IsGuessable reports whether trying likely values may find one from its [Mask], since it has no long random part.
func IsGuessable(value string) bool {
	isRandom := func(s span) bool { return strings.Trim(s.of(value), "0123456789-") != "" } // unlike a card's number
	return Mask(value) != value && !IsRawBytes(value) && !slices.ContainsFunc(randomSpans(value), isRandom)
}

// HasGuessableDigest reports a hash whose token, see [IsHashToken], would give away a secret in one of its fields.
func HasGuessableDigest(e Entry) bool {
	hasSecret := NamesCredential(e.Key)
	for _, field := range e.Items {
		if !Filler(field.Value) && field.Value != "" && !IsGuessable(field.Value) {
			return false
		}
		hasSecret = hasSecret || hasSecretWord(field.Name, secretHint|secretField)
	}
	return hasSecret
}

var (
	hidingKey   = sync.OnceValue(rand.Text)
	hashPattern = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`\b(` + maskPrefix + `|` + hashTokenPrefix + `)[0-9a-f]{16}\b`)
	})
)

// HideHashes replaces each hash of a value in a text. The result tells values apart as the hash does, but depends on a
// key that only this process has. It is [Masked] too, but no release accepts it.
func HideHashes(text string) string { return hashPattern().ReplaceAllStringFunc(text, hidden) }

func hidden(hash string) string {
	mac := hmac.New(sha256.New, []byte(hidingKey()))
	mac.Write([]byte(hash))
	return hiddenPrefix + hex.EncodeToString(mac.Sum(nil))[:maskDigits]
}

// IsHidden reports whether a token is the result of [HideHashes].
func IsHidden(token string) bool {
	hash, hasPrefix := strings.CutPrefix(token, hiddenPrefix)
	return hasPrefix && isHex(hash, maskDigits)
}
