package poll

import (
	"cmp"
	"context"
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// partsAhead is how many keys after a lock's last known part are read at once, since some may be missing in
// between.
const partsAhead = 8

// findParts probes the given locks for more parts than their library has by default. Clients configure that
// number, a Get does not scan, and a release that leaves most parts in place frees nothing.
func (in *inspection) findParts(ctx context.Context, locks []string) {
	for ctx.Err() == nil {
		ahead := make(map[string][]string)
		for _, lock := range locks {
			if known := len(in.related.parts[lock]); known > 0 {
				ahead[lock] = dialect.PartsUpTo(lock, known+partsAhead)
				for _, part := range ahead[lock] {
					in.enter(part)
				}
			}
		}
		if len(ahead) == 0 {
			return
		}
		in.startPoll(ctx, func(_ *member, j *job) { j.facts = false })
		in.awaitReplies(ctx)
		locks = nil
		for lock, parts := range ahead {
			if in.keepParts(lock, parts) {
				locks = append(locks, lock)
			}
		}
	}
}

// keepParts adds the parts up to the last that a node has, and reports whether any is new.
func (t *table) keepParts(lock string, parts []string) bool {
	for len(parts) > 0 && !t.known[parts[len(parts)-1]].present() {
		parts = parts[:len(parts)-1]
	}
	before := len(t.related.parts[lock])
	for _, part := range parts {
		t.addPart(lock, part)
	}
	return len(t.related.parts[lock]) > before
}

// present reports whether a node has the key. A denied read does not count, or the search for parts would
// never end.
func (k *knownKey) present() bool {
	return k != nil && slices.ContainsFunc(k.samples, func(s evidence.Sample) bool {
		return s.Asked != nil && s.Presence == evidence.Present
	})
}

// byNumber orders the parts of a lock, whose names differ in a number alone.
func byNumber(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) }
