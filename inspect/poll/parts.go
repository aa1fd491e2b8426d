package poll

import (
	"cmp"
	"context"
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// partsAhead is how many keys beyond a lock's last known part are asked about at
// once. Some may be missing in between.
const partsAhead = 8

// findParts looks for more parts of the named locks than their library has by default.
// Their number is the clients' setting, a Get does not scan, and a release that
// leaves most parts in place frees nothing.
func (in *inspection) findParts(ctx context.Context, locks []string) {
	for ctx.Err() == nil {
		ahead := make(map[string][]string)
		for _, lock := range locks {
			if known := len(in.folds.parts[lock]); known > 0 {
				ahead[lock] = dialect.PartsUpTo(lock, known+partsAhead)
				for _, part := range ahead[lock] {
					in.enter(part)
				}
			}
		}
		if len(ahead) == 0 {
			return
		}
		in.ask(ctx, func(_ *member, j *job) { j.facts = false })
		in.settle(ctx)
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
	before := len(t.folds.parts[lock])
	for _, part := range parts {
		t.addPart(lock, part)
	}
	return len(t.folds.parts[lock]) > before
}

// present reports whether a node has said that it has the key. A key that is off
// limits does not count, or the search for parts would go on and on.
func (k *knownKey) present() bool {
	return k != nil && slices.ContainsFunc(k.samples, func(s evidence.Sample) bool { return s.Asked != nil && s.Presence == evidence.Present })
}

// byNumber orders the parts of a lock, whose names differ in a number alone.
func byNumber(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) }
