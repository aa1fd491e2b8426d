package dialect

import (
	"iter"
	"strings"
)

// The lock of a cron job is often only the job's name with a random token, and no client may try it for
// an hour. Sessions have such values too, but come in thousands. An isolated key is one of this form
// with few or no similar names beside it. This file has the rules for its name and value; the scan
// counts the similar names, and also accepts any other value that makes the key a possible lock.

// IsIsolated reports whether a scan has found the key to be isolated. l may be nil.
func (l *Libraries) IsIsolated(key string) bool {
	return l != nil && l.Isolated != nil && l.Isolated(key)
}

// dataWords suggest data only where nothing else suggests a lock.
var dataWords = vocabularyOf("sha commit rev revision fingerprint identity identifier guid uid cursor checkpoint")

// MayNameJob reports whether a name suggests neither a secret nor other data, so that the key may be
// read to see if it is isolated.
func (l *Libraries) MayNameJob(key string) bool {
	suggestsData := NamedLikeData(key) || cluesOfName(key).has(saysReference|saysSetting) || hasWordOf(key, dataWords)
	if suggestsData || MatchesData(l.Data, key) {
		return false
	}
	return !needsLockClue(key) && legible(key)
}

// needsLockClue reports a name under which a random value is more likely a secret or a lockout than a job's token.
func needsLockClue(key string) bool {
	isWebhookSecret := strings.HasSuffix(strings.ToLower(key), "webhook") // unlike webhook_retry or send_webhooks
	return hasSecretWord(key, secretHint) || isWebhookSecret || cluesOfName(key).has(saysSecret|saysLockout)
}

func hasWordOf(key string, words vocabulary) bool {
	for word := range wordsOf(key) {
		if words.has(word) {
			return true
		}
	}
	return false
}

// wordsOf splits a name into words as [cluesOfName] does. Each byte between them is a word of its own.
func wordsOf(key string) iter.Seq[string] {
	return func(yield func(string) bool) {
		continuesWord := func(i int) bool { return i < len(key) && isLetter(key[i]) && !beginsWord(key, i) }
		for from, to := 0, 1; from < len(key); from, to = to, to+1 {
			for isLetter(key[from]) && continuesWord(to) {
				to++
			}
			if !yield(key[from:to]) {
				return
			}
		}
	}
}

// IsRecord reports whether a string is a document, a URL or a long text, and so more than a token.
func IsRecord(value string) bool { return shapeOf(Clues{Entry: Text("", value)}) == shapeRecord }

// StoresRandomToken reports whether a key is a string whose value seems to be made at random.
func StoresRandomToken(c Clues) bool {
	e := c.Entry
	if !e.HasValue {
		return false
	}
	if IsRandomFraction(e.Value) { // a computed ratio looks the same
		return cluesOfName(e.Key).has(saysLock | saysWork | saysJob)
	}
	return shapeOf(c) == shapeToken && Chosen(e.Value) == "" || IsRawBytes(e.Value)
}
