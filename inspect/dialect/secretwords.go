package dialect

import (
	"slices"
	"strings"
)

// This file has the words that make a name sound secret, and the questions that their mere presence answers.
// secrets.go has the questions that depend on the words around them.

// secrecy is a set of things that a word can say.
type secrecy uint8

const (
	alwaysSecret secrecy = 1 << iota // it is a secret in any context, unlike key or pass
	credential                       // it is a secret, unless other words say that the key only guards one
	login                            // a random part of the name grants access
	secretHint                       // it suggests data, where nothing else suggests a lock
	secretField                      // a field with such a name has a secret
)

// secretWords is the only list of such words. Parts also count within a compound, such as stripekey.
// Which keys count as locks depends on secretHint, and which may be released on all but login.
var secretWords = []struct {
	says  secrecy
	words vocabulary
	parts []string
}{
	{says: alwaysSecret | login | secretHint, parts: strings.Fields("secret credential passw api_key apikey vault")},
	{says: secretHint | secretField, parts: strings.Fields("key token secret credential")},
	{says: secretField, parts: strings.Fields("pass pwd cookie")},
	{says: secretHint, parts: strings.Fields("cred private signing signature crypt licen bearer session passphrase passcode")},
	{says: secretHint, words: vocabularyOf("seed cert certificate api auth authorization")},
	{says: credential | login | secretHint, words: vocabularyOf("pass pw psk sk pat salt pepper hmac jwt otp totp pin dsn")},
	{says: credential | login, words: vocabularyOf("token tokens cred creds pwd passphrase passcode signing bearer " +
		"cookie csrf xsrf session sessions sess sid sessionid " +
		"accesskey privatekey authkey accesstoken refreshtoken authtoken apitoken")},
	{says: credential, words: vocabularyOf("key keys")}, // no login, since idempotency_key has the ID of a record
	{says: login, words: vocabularyOf("auth oauth sso magic magiclink reset invite activation phpsessid")},
}

// hasSecretWord reports whether a text has a word that says any of these things.
func hasSecretWord(text string, anyOf secrecy) bool {
	lower := strings.ToLower(text)
	if anyOf&(secretHint|secretField) == 0 { // these two err on the side of a secret
		lower = strings.ReplaceAll(lower, "secretary", "")
	}
	isInText := func(part string) bool { return strings.Contains(lower, part) }
	for _, row := range secretWords {
		if row.says&anyOf != 0 && (slices.ContainsFunc(row.parts, isInText) || row.words != nil && hasWordOf(text, row.words)) {
			return true
		}
	}
	return false
}

// IsSecretField reports whether a field's value must stay out of logs and recordings.
func IsSecretField(field string) bool { return hasSecretWord(field, secretField) }

// NamedLikeSecret reports whether any value under this key may be a secret, unless the key is certainly a lock.
func NamedLikeSecret(key string) bool {
	return hasSecretWord(key, secretHint|secretField) || cluesOfName(key).has(saysSecret)
}
