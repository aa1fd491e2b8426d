package trace

import (
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"
)

// With IFDEQ a command compares the stored value by its digest, and names no token. This file finds the token.

// digest is the lower half of what DIGEST returns for a value, which is enough among the tokens of one lock.
// Zero is unknown.
type digest uint32

func digestOf(value string) digest { return digest(xxh3.HashString(value)) }

func parseDigest(hex string) digest {
	n, _ := strconv.ParseUint(hex, 16, 64) // the server rejects anything else
	return digest(n)
}

// resolveDigest gives a release by digest its token. If no hold or attempt has that token, its effect is unknown.
func (l *lock) resolveDigest(o *op) {
	if o.digest == 0 {
		return
	}
	var known []token
	for _, h := range slices.Concat(l.holds, l.history) {
		known = append(known, h.token)
	}
	for _, w := range l.waits {
		known = append(known, w.token)
	}
	i := slices.IndexFunc(known, func(t token) bool { return t.digest == o.digest })
	if i < 0 {
		o.kind = opChange
		return
	}
	o.tokens[0] = known[i]
}
