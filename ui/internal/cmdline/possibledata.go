package cmdline

import (
	"dlock/inspect"
	"dlock/inspect/dialect"
)

// MayStoreData reports whether a key's value must be saved before its release.
// That does not hinder the release of a real lock, so a secret's name is enough: vault:lease:token has a lock word, and
// an API key can have the form of a library's token.
func MayStoreData(l *inspect.Lock) bool {
	isPlain := l.Type == "string" || l.Library == dialect.Unknown
	if !l.OnRedis() || !isPlain {
		return false
	}
	if !l.SureWithoutGlob() {
		return true
	}
	return l.Type == "string" && l.Confidence != dialect.Certain && dialect.NamedLikeSecret(l.ID.Key)
}

// MayDeleteData reports whether a person has to check that a key is a lock before its release.
func MayDeleteData(l *inspect.Lock) bool {
	// A release saves lock:session:7 too, but only as a precaution.
	isLockOnSecret := dialect.SaysLock(l.ID.Key) && !dialect.NamesCredential(l.ID.Key)
	return !l.SureWithoutGlob() || MayStoreData(l) && !isLockOnSecret
}

func printedToken(l *inspect.Lock, token string) string {
	_, isMasked := dialect.Masked(token)
	isEntry := dialect.RawRequestFor(l.ID.Key, token) != nil
	if MayStoreData(l) && !isShownByScan(l, token) && !isMasked && !isEntry {
		return dialect.Mask(token)
	}
	return l.ReleaseToken(token)
}

// isShownByScan reports whether a scan without globs shows a token. A release reads its key unmasked.
func isShownByScan(l *inspect.Lock, token string) bool {
	format := dialect.Decoded{Library: l.Library, Candidates: l.Candidates, Confidence: l.Confidence}
	return l.SureWithoutGlob() && new(dialect.Libraries).Shows(dialect.Text(l.ID.Key, token), format)
}
