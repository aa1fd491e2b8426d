package cmdutil

import (
	"context"
	"time"
)

// SearchForHint returns the keys of the locks that a short scan finds under globs that the user may have meant.
// The scan ends after a second, or after the time that the user allows for one reply if that is longer.
func (f *Factory) SearchForHint(ctx context.Context, c *Connection, globs []string) (keys []string) {
	in := f.OnlyGlobs(c, globs)
	if in == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, max(time.Second, f.Settings.Timeout))
	defer cancel()
	s, _ := in.Look(ctx) // an incomplete search costs only the hint
	for _, l := range s.Locks {
		if l.Companion == nil && l.IsCertain() && IsStored(l) {
			keys = append(keys, l.ID.Key)
		}
	}
	return keys
}
