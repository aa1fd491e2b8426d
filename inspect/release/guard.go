package release

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
)

const (
	// MaxGuardedKeys bounds the keys of a guard, since the server's work grows with the square of their number.
	MaxGuardedKeys = 20_000
	// promptTime is how long a user may take to confirm a list.
	promptTime = 5 * time.Minute
)

// KeysToGuard selects the keys of a release for a guard. Locks without a TTL come first, since no expiry can
// show that they have a new holder. A write to any key stops the list, so it leaves out the keys that are
// written without a new holder: shared ones, and of a long list those that may expire during the prompt.
func KeysToGuard(locks []*inspect.Lock, now time.Time) []string {
	var first, rest []string
	for _, l := range locks {
		left, expires := l.Expiry.Remaining(now)
		mayExpire := expires && left < promptTime
		switch {
		case len(locks) > 1 && !l.Watchable(), len(locks) > inspect.MaxGuarded && mayExpire:
		case l.Expiry.Never:
			first = append(first, l.ID.Key)
		default:
			rest = append(rest, l.ID.Key)
		}
	}
	keys := append(first, rest...)
	return keys[:min(len(keys), MaxGuardedKeys)]
}

// Guards are those of one release, in the order in which they began. An element is nil if the store cannot guard keys.
type Guards []*inspect.Guard

// Has reports whether a guard was started for a key.
func (gs Guards) Has(key string) bool {
	return slices.ContainsFunc(gs, func(g *inspect.Guard) bool { return g != nil && g.Requested[key] })
}

// Of returns the latest guard of a key. A key without one is stopped together with the latest list.
func (gs Guards) Of(key string) *inspect.Guard {
	var latest *inspect.Guard
	for _, g := range gs {
		if g == nil {
			continue
		}
		if g.Requested[key] || latest == nil || !latest.Requested[key] {
			latest = g
		}
	}
	return latest
}

// ForList returns the guards for the keys that a user confirms together.
func (gs Guards) ForList(keys map[string]bool) Guards {
	narrowed := make(Guards, len(gs))
	for i, g := range gs {
		narrowed[i] = g.ForList(keys)
	}

	// A guard that later ones have replaced would take dlock's own releases for writes.
	var inUse []*inspect.Guard
	for key := range keys {
		g := narrowed.Of(key)
		if g != nil && !slices.Contains(inUse, g) {
			inUse = append(inUse, g)
		}
	}
	judge.JoinGuards(inUse)
	return narrowed
}
