package poll

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// locator is a server that can look for keys in its databases other than the selected one.
type locator interface {
	Locate(ctx context.Context, keys []string) []evidence.Database
}

// databases lists the Redis databases of the reachable servers, except the database that dlock is reading.
func (in *inspection) databases() (all []evidence.Database) {
	for _, m := range in.members {
		list := cmp.Or(m.scanned.Databases, m.facts.Databases)
		if list == nil || !m.answers() || m.facts.Cluster {
			continue
		}
		for _, db := range *list {
			if db.Number != in.layout.DB {
				all = withDatabase(all, db)
			}
		}
	}
	return all
}

// withDatabase adds one node's view of a database to a sorted list. Redlock nodes have copies of the same locks, so the
// list keeps the largest of their counts, and not the sum.
func withDatabase(all []evidence.Database, db evidence.Database) []evidence.Database {
	at, ok := slices.BinarySearchFunc(all, db.Number, func(d evidence.Database, n int) int {
		return cmp.Compare(d.Number, n)
	})
	if !ok {
		return slices.Insert(all, at, db)
	}
	d := &all[at]
	d.Keys = max(d.Keys, db.Keys)
	d.Locks = max(d.Locks, db.Locks)
	d.Scanned = d.Scanned && db.Scanned
	d.Found = slices.Compact(slices.Sorted(slices.Values(slices.Concat(d.Found, db.Found))))
	return all
}

// locate searches the other databases for the keys that a Get did not find.
func (in *inspection) locate(ctx context.Context, s *judge.Snapshot) {
	var missing []string
	for _, l := range s.Locks {
		if l.State == judge.Expired {
			missing = append(missing, l.ID.Key)
		}
	}
	if len(missing) == 0 {
		return
	}

	found := make([][]evidence.Database, len(in.members))
	var asked sync.WaitGroup
	for n, m := range in.members {
		if server, ok := m.server.(locator); ok && m.answers() {
			asked.Go(func() { found[n] = server.Locate(ctx, missing) })
		}
	}
	asked.Wait()
	for _, db := range slices.Concat(found...) {
		s.Target.Databases = withDatabase(s.Target.Databases, db)
	}
}
