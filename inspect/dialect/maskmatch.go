package dialect

import (
	"slices"
	"strings"
)

// dlock masks the parts of a key that may be secret, as in session:sha256:HASH, so a log, a report or an alert may have
// only that form. This file finds the real key by hashing its parts and comparing the hashes. It does not simply mask
// each key and compare the results, since the dlock version that wrote the log may have masked other parts.

const maskLength = len(maskPrefix) + maskDigits

// MatchesData reports whether the user's globs for data match a key. A masked name among them counts for its key, since
// a user may have copied it from a log to protect that key.
func MatchesData(globs []string, key string) bool {
	return slices.ContainsFunc(globs, func(glob string) bool {
		switch {
		case GlobMatches(glob, key):
			return true
		case !strings.Contains(glob, maskPrefix):
			return false
		}
		isPattern := strings.ContainsAny(glob, `*?[\`)
		return StandsFor(glob, key) || isPattern && GlobMatches(glob, MaskName(key))
	})
}

// PlainParts returns the readable parts of a masked key: the texts before, between and after its sha256:HASH parts.
func PlainParts(name string) (parts []string) {
	for {
		plain, isMasked := BeforeMask(name)
		parts = append(parts, plain)
		if !isMasked {
			return parts
		}
		name = name[len(plain)+maskLength:]
	}
}

// StandsFor reports whether name equals key, or is key with some parts replaced by their hashes.
func StandsFor(name, key string) bool {
	plain, isMasked := BeforeMask(name)
	if !isMasked {
		return name == key
	}
	rest, hasPlain := strings.CutPrefix(key, plain)
	if !hasPlain {
		return false
	}

	mask := name[len(plain):][:maskLength]
	after := name[len(plain)+maskLength:]
	isHidden := func(part string) bool { return part == mask || strings.HasSuffix(mask, HashOf(part)) }
	next, hasAnotherMask := BeforeMask(after)
	if !hasAnotherMask {
		part, hasEnd := strings.CutSuffix(rest, after)
		return hasEnd && isHidden(part)
	}

	// The length of the masked part is unknown, so the loop tries each length, which may need one hash each. The limit
	// keeps a very long key from making this slow.
	const longestInnerPart = 1024
	for end := range min(len(rest), longestInnerPart) {
		if strings.HasPrefix(rest[end:], next) && isHidden(rest[:end]) && StandsFor(after, rest[end:]) {
			return true
		}
	}
	return false
}
