package diagnosis

import (
	"strings"

	"dlock/inspect/dialect"
)

// A log, a report or an alert may have only the masked form of a key. This file finds the key by the hashes in that
// form. It does not apply the rules for masks, since another version of dlock may have written the log.

// maskLength is the length of a mask, which is "sha256:" and a hash.
var maskLength = len("sha256:") + len(dialect.HashOf(""))

// PlainParts returns the texts before, between and after the masks of a name.
func PlainParts(name string) (parts []string) {
	for {
		plain, isMasked := dialect.BeforeMask(name)
		parts = append(parts, plain)
		if !isMasked {
			return parts
		}
		name = name[len(plain)+maskLength:]
	}
}

// StandsFor reports whether a name is a key, or that key with hashes in place of some parts.
func StandsFor(name, key string) bool {
	plain, isMasked := dialect.BeforeMask(name)
	if !isMasked {
		return name == key
	}
	rest, hasPlain := strings.CutPrefix(key, plain)
	if !hasPlain {
		return false
	}

	mask := name[len(plain):][:maskLength]
	after := name[len(plain)+maskLength:]
	isHidden := func(part string) bool { return part == mask || strings.HasSuffix(mask, dialect.HashOf(part)) }
	next, hasAnotherMask := dialect.BeforeMask(after)
	if !hasAnotherMask {
		part, hasEnd := strings.CutSuffix(rest, after)
		return hasEnd && isHidden(part)
	}

	// Each possible end of the masked part costs a hash. The limit bounds that work, since clients choose the length of
	// a key.
	const longestInnerPart = 1024
	for end := range min(len(rest), longestInnerPart) {
		if strings.HasPrefix(rest[end:], next) && isHidden(rest[:end]) && StandsFor(after, rest[end:]) {
			return true
		}
	}
	return false
}
