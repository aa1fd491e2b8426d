package wording

import "dlock/inspect"

// KeysToGuard orders the keys of a release for a guard, which watches only the first ones. Locks without a
// TTL come first, since no expiry can show that they have a new holder.
func KeysToGuard(locks []*inspect.Lock) []string {
	var first, rest []string
	for _, l := range locks {
		if l.Expiry.Never {
			first = append(first, l.ID.Key)
		} else {
			rest = append(rest, l.ID.Key)
		}
	}
	return append(first, rest...)
}
