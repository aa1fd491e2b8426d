package dialect

import (
	"cmp"
	"strings"

	"dlock/lockcore/metrics/group"
)

// GroupOf returns the pattern of a key's group, such as lock:order:*. It may contain a secret; others read [LabelOf].
func GroupOf(key string) string {
	if resource, ok := strings.CutPrefix(key, DlockPrefix); ok && resource != "" {
		return DlockPrefix + group.Of(foldSpans(resource, secretSpans)) + roleSuffix(key)
	}
	return group.Of(foldSpans(key, secretSpans)) + roleSuffix(key)
}

// LabelOf returns what others may read of a key's group. Several groups may have one label, as the keys of different
// roles do. Metrics leave out [DlockPrefix].
func LabelOf(key string) string {
	folded := FoldName(key)
	resource := cmp.Or(strings.TrimPrefix(folded, DlockPrefix), folded)
	label := group.Label(resource)
	if group.PlainLength(key) < len(key) {
		label = group.WithHash(label, strings.TrimPrefix(foldSpans(key, privateSpans), DlockPrefix))
	}
	return strings.TrimSuffix(folded, resource) + label
}

// MaskedGroup begins each pattern that [MaskGroup] has replaced.
const MaskedGroup = maskPrefix

// MaskGroup returns a pattern if it is plain text, and else its fingerprint, which unlike a label tells groups apart.
func MaskGroup(pattern string) string {
	withDigits := strings.ReplaceAll(pattern, "*", "0")
	if MaskName(withDigits) != withDigits || mayHaveLostAt(pattern) {
		return fingerprint(pattern)
	}
	return pattern
}

// mayHaveLostAt reports a pattern that may have the start of a password without the @ that gives it away. In that of
// user:pass#word@db.example.com, one * stands for word@db.example.com, and a long pattern lacks its end.
func mayHaveLostAt(pattern string) bool {
	_, rest, _ := strings.Cut(pattern, ":")
	for segment := range strings.SplitSeq(rest, ":") {
		before, _, hasStar := strings.CutLast(segment, "*")
		if hasStar && strings.ContainsAny(before, `#$~|,()[]\ `) {
			return true
		}
	}
	return strings.HasSuffix(pattern, "…")
}

// roleSuffix keeps keys with different roles in different groups, so that they do not lend each other their TTL and
// hold time. Laravel names the marker of a run like the task's lock, followed by four digits.
func roleSuffix(key string) string {
	if _, isRun := laravelRun(key); isRun {
		return runSuffix
	}
	return ""
}

const runSuffix = "????"

// NamesHolder reports whether a value contains a UUID or reads as a name, unlike 1 or "locked".
// Such a value with a new TTL is still the same client's, even if it is not unique.
func NamesHolder(value string) bool {
	for i := range len(value) {
		if uuidLength(value[i:]) > 0 {
			return true
		}
	}
	return Chosen(value) != ""
}
