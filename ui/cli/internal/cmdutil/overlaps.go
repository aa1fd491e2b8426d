package cmdutil

import (
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// OverlapNotes says on which locks the live view or dlock why has lately seen a risk of two holders. That is about
// earlier holds, so it changes no status.
type OverlapNotes struct {
	f *Factory
	// unmatched has the overlaps whose locks were not added yet.
	unmatched agecache.Overlaps
	byKey     map[string]text.Safe
	unlisted  text.Safe
}

// NewOverlapNotes takes over the saved overlaps of one database.
func (f *Factory) NewOverlapNotes(saved agecache.Overlaps) *OverlapNotes {
	return &OverlapNotes{f: f, unmatched: saved, byKey: make(map[string]text.Safe)}
}

// Add notes the overlaps of locks that the command has read.
func (n *OverlapNotes) Add(locks []*inspect.Lock, now time.Time) {
	for _, l := range locks {
		if len(n.unmatched) == 0 {
			return
		}
		at := n.unmatched.Of(l.ID.Key)
		if !at.IsZero() && !n.f.isExempt(l) {
			n.byKey[l.ID.Key] = overlapNote(text.Argument(l.ID.Key), at, now)
		}
		n.unmatched.Remove(l.ID.Key)
	}
}

// AddUnlisted counts the other overlaps, of locks that are free just now or that only their use reveals. The file
// has no names, so it cannot tell whether they match a glob.
func (n *OverlapNotes) AddUnlisted(now time.Time) {
	if len(n.unmatched) == 0 || len(n.f.Settings.TypedMatch) > 0 {
		return
	}
	latest := slices.MaxFunc(slices.Collect(maps.Values(n.unmatched)), time.Time.Compare)
	n.unlisted = overlapNote(words.Plural(len(n.unmatched), "unlisted lock", "unlisted locks"), latest, now)
}

// IsEmpty reports whether there is nothing to print. n may be nil.
func (n *OverlapNotes) IsEmpty() bool { return n == nil || len(n.byKey) == 0 && n.unlisted == "" }

// Warn prints the notes. n may be nil.
func (n *OverlapNotes) Warn() {
	if n.IsEmpty() {
		return
	}
	n.f.WarnOfSome(n.byKey, "a risk of two holders was also found")
	if n.unlisted != "" {
		n.f.Warnf("%s", n.unlisted)
	}
}

// overlapNote dates the risk of two holders of some locks. Only its time is saved, so the note must also be true
// of a late release after which no second holder was seen.
func overlapNote(locks text.Safe, at, now time.Time) text.Safe {
	const advice = "; check whether work was done twice"
	return "a risk of two holders was found on " + locks + " at " + dated(at, now) + advice
}
