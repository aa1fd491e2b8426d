package redis

import (
	"context"
	"slices"
	"strings"
	"time"
)

// scannedNames stores some of the names that the first pass may not list, a few for each family. If a name's group
// later turns out to have locks, the key can be read at once. Such groups usually become known within seconds, while
// the next pass may take minutes to return the name again.
type scannedNames struct {
	names  []string
	counts map[uint64]int // by family and by first word
	// keptUntil is the time at which the stored names are dropped. They are kept longer if the first pass has not
	// ended.
	keptUntil time.Time
}

func newScannedNames(now time.Time) *scannedNames {
	return &scannedNames{counts: make(map[uint64]int), keptUntil: now.Add(time.Minute)}
}

func (s *scannedNames) add(name string) {
	const maxNames, maxOfFirstWord, maxOfFamily = 20_000, 2000, 64
	const firstWord = 2 // an index into nameGroups.wideGroups
	const maxLength = 256
	// A name without a digit has no ID, so its group has no other key that could turn out to be a lock.
	if len(s.names) >= maxNames || len(name) > maxLength || !strings.ContainsAny(name, "0123456789") {
		return
	}
	groups := groupsOf(name)
	if s.counts[groups.family] < maxOfFamily && s.counts[groups.wideGroups[firstWord]] < maxOfFirstWord {
		s.counts[groups.family]++
		s.counts[groups.wideGroups[firstWord]]++
		s.names = append(s.names, name)
	}
}

// remember adds a name that the first pass may leave out to the [scannedNames].
func (s *scanState) remember(name string) {
	if s.firstNames != nil && s.Passes == 0 {
		s.firstNames.add(name)
	}
}

// findFollowed adds to found the keys that the first pass has left out, and whose groups are followed by now.
func (srv *server) findFollowed(ctx context.Context, c *cost, s *scanState, found []string) ([]string, error) {
	if s.firstNames == nil {
		return found, nil
	}
	var due []string
	s.firstNames.names = slices.DeleteFunc(s.firstNames.names, func(name string) bool {
		followed := srv.of.libraries.IsFollowed(name)
		if followed && !s.filter.locks.Has(name) && !slices.Contains(found, name) {
			due = append(due, name)
		}
		return followed
	})
	if s.Passes > 0 && srv.Now().After(s.firstNames.keptUntil) {
		s.firstNames = nil
	}
	slices.Sort(due)
	locks, err := srv.filterKeys(ctx, c, s, slices.Compact(due))
	return append(found, locks...), err
}
