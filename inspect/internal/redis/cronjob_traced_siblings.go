package redis

import (
	"context"
	"slices"
	"time"

	"dlock/inspect/dialect"
)

// namedSiblings stores the scanned names that have no ID, by prefix. A trace may later show that clients use other keys
// under the same prefix (their siblings) as locks. The stored names are then checked as possible cron job locks, even
// if the prefix suggests data, as Laravel's cache prefix does.
type namedSiblings struct {
	byPrefix map[string][]string // the names, by the prefix that [dialect.SiblingPrefix] returns
	taken    int                 // how many names takeDue has returned, at most maxIsolatedReads
}

// maxNamedSiblings is the most keys under one prefix that may still be locks. Few locks with short holds exist at one
// time, so more keys are taken for data.
const maxNamedSiblings = 10

func (s *namedSiblings) add(name string) {
	prefix := dialect.SiblingPrefix(name)
	names := s.byPrefix[prefix]
	isFull := len(names) > maxNamedSiblings || names == nil && len(s.byPrefix) >= maxRareNames
	if prefix == "" || isFull || slices.Contains(names, name) {
		return
	}
	if s.byPrefix == nil {
		s.byPrefix = make(map[string][]string)
	}
	s.byPrefix[prefix] = append(names, name)
}

// takeDue removes and returns the stored names that should now be read, because other keys under the same prefix have
// turned out to be locks. All calls together return at most maxIsolatedReads names.
func (s *namedSiblings) takeDue(of *dialect.Libraries) (due []string) {
	for prefix, names := range s.byPrefix {
		if len(names) > maxNamedSiblings || of.SiblingTTL == nil || of.SiblingTTL(names[0]) == 0 {
			continue
		}
		delete(s.byPrefix, prefix)
		due = append(due, slices.DeleteFunc(names, func(name string) bool { return of.TTLOfSiblings(name) == 0 })...)
	}
	slices.Sort(due)
	due = due[:min(len(due), maxIsolatedReads-s.taken)]
	s.taken += len(due)
	return due
}

// findNamedSiblings checks the names in s.named whose siblings have turned out to be locks. It appends to found the
// keys that look like locks and are at least a minute old. A key counts as that old if its TTL is a minute or more
// below the usual TTL of its siblings.
func (srv *server) findNamedSiblings(ctx context.Context, c *cost, s *scanState, found []string) ([]string, error) {
	due := s.named.takeDue(&srv.of.libraries)
	if len(due) == 0 {
		return found, nil
	}
	due, err := srv.worthReading(ctx, c, s, due, func(name string) time.Duration {
		return srv.of.libraries.TTLOfSiblings(name) - time.Minute
	})
	if err != nil {
		return found, err
	}
	isolated, err := srv.readIsolated(ctx, c, s, due)
	return append(found, isolated...), err
}
