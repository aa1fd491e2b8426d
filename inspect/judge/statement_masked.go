package judge

import (
	"slices"
	"strings"

	"dlock/inspect/dialect"
)

// An exporter masks a glob that may contain a secret. Such a statement matches no key, and its mask can hide a wildcard,
// so all that is known of its keys is how they begin.

// IsMasked reports whether the statement has only the mask of its glob.
func (s Statement) IsMasked() bool { return dialect.IsMaskedName(s.Glob) }

// RealGlob returns the glob of these statements that a masked glob stands for, or "". A copy of the mask is not that.
func (all Statements) RealGlob(masked string) string {
	for _, s := range all {
		if !s.IsMasked() && dialect.StandsFor(masked, s.Glob) { // the exporter's version may mask other parts
			return s.Glob
		}
	}
	return ""
}

// MaskedScopes returns a glob for each masked statement, among these and some others, whose real glob is not among
// these. It matches each key that the statement may be about.
func (all Statements) MaskedScopes(others Statements) (scopes []string) {
	for _, s := range slices.Concat(all, others) {
		plain, isMasked := dialect.BeforeMask(s.Glob)
		if !isMasked || all.RealGlob(s.Glob) != "" {
			continue
		}
		// The mask may have the end of a class, and decides whether a backslash is literal; see [Statement.Pattern].
		plain, _, _ = strings.Cut(plain, "[")
		scopes = append(scopes, strings.ReplaceAll(plain, `\`, "*")+"*")
	}
	return scopes
}
