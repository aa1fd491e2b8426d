package cmdline

import (
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/release/policy"
)

// printedToken masks a value that may be private.
func printedToken(l *inspect.Lock, token string) string {
	_, isMasked := dialect.Masked(token)
	isEntry := dialect.RawRequestFor(l.ID.Key, token) != nil
	if policy.MayBePrivate(l) && !isShownByScan(l, token) && !isMasked && !isEntry {
		return dialect.Mask(token)
	}
	return l.ReleaseToken(token)
}

// isShownByScan reports whether a scan without globs shows a token. A release reads its key unmasked.
func isShownByScan(l *inspect.Lock, token string) bool {
	format := dialect.Decoded{Library: l.Library, Candidates: l.Candidates, Confidence: l.Confidence}
	return l.IsCertainWithoutGlob() && new(dialect.Libraries).Shows(dialect.Text(l.ID.Key, token), format)
}
