package diagnosis

import (
	"strings"

	"dlock/inspect/dialect"
)

// dlock masks the parts of a key that may be secret, as in session:sha256:HASH, so a log, a report or an alert may have
// only that form. This file finds the real key by hashing its parts and comparing the hashes. It does not simply mask
// each key and compare the results, since the dlock version that wrote the log may have masked other parts.

// maskLength is the length of a mask, which is "sha256:" and a hash.
var maskLength = len("sha256:") + len(dialect.HashOf(""))

// PlainParts returns the readable parts of a masked key: the texts before, between and after its sha256:HASH parts.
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

// StandsFor reports whether name equals key, or is key with some parts replaced by their hashes.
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
