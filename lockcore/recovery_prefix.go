package lockcore

import (
	"context"
	"slices"
	"unicode"

	"github.com/redis/go-redis/v9"
)

// One prefix may begin with another. The key lock:billing:42 is then either "billing:42" under
// "lock:" or "42" under "lock:billing:", and a scan for either prefix finds it. Each prefix has
// its own markers, so a node may be in quarantine for one and vote for the other: a recovery
// that deleted the other's entry would take away a vote that counts. A grant writes its counter
// under its own prefix, which tells the two apart.

// origin is the prefix that a scanned lock belongs to.
type origin int

const (
	thisPrefix origin = iota
	otherPrefix
	// unknownPrefix is for a lock without a visible counter, as after an Attach without a fencing
	// token. Its lease is copied to a free key, which harms no prefix, and nothing is deleted or replaced.
	unknownPrefix
)

// origins classifies the keys of two reads of the nodes.
func (l *Locker) origins(nodes []int, first, second [][]storedLease) []origin {
	origins := make([]origin, len(first))
	var uncounted []int
	for k := range first {
		reads := slices.Concat(first[k], second[k])
		hasCounter := slices.ContainsFunc(reads, func(s storedLease) bool { return s.fence > 0 })
		if !hasCounter {
			origins[k] = unknownPrefix
			uncounted = append(uncounted, k)
		}
	}

	ctx, cancel := context.WithTimeout(context.Background(), l.slowest())
	defer cancel()
	for _, j := range nodes {
		pipe := l.voters[j].Client().Pipeline()
		found := make(map[*redis.IntCmd]int)
		for _, k := range uncounted {
			for _, counter := range otherCounters(l.cfg.prefix, first[k][0].key) {
				found[pipe.Exists(ctx, counter)] = k // one command each, since an ACL may forbid some
			}
		}
		_, _ = pipe.Exec(ctx) // after an error the origin stays unknown
		for exists, k := range found {
			if exists.Val() > 0 {
				origins[k] = otherPrefix
			}
		}
	}
	return origins
}

// longestOtherPrefix bounds the commands for one key.
const longestOtherPrefix = 128

// otherCounters lists the counters that a key would have under other prefixes that end with a separator.
func otherCounters(prefix, key string) (counters []string) {
	for end := 1; end < min(len(key), longestOtherPrefix); end++ {
		last := rune(key[end-1])
		if key[:end] != prefix && !unicode.IsLetter(last) && !unicode.IsDigit(last) {
			counters = append(counters, CompanionKey(key[:end], FenceCompanion, key))
		}
	}
	return counters
}
