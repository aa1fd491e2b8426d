package redis

import (
	"context"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/store"
)

// The search for isolated keys (see [dialect.Libraries.IsIsolated]) runs once per node, at the end of
// the first pass: only then is it known which names have no siblings. It queries the type and TTL of
// maxIsolatedChecks keys, and reads maxIsolatedReads. As many of the [namedSiblings] may be read later.
const maxIsolatedChecks, maxIsolatedReads = 500, 20

// findIsolated returns the isolated keys among the names of the pass that is ending.
func (srv *server) findIsolated(ctx context.Context, c *cost, s *scanState) ([]string, error) {
	anyTTL := func(string) time.Duration { return dialect.Endless }
	names, err := srv.worthReading(ctx, c, s, s.siblings.rareNames(), anyTTL)
	if err != nil {
		return nil, err
	}
	s.named = s.siblings.named
	s.siblings = nil
	return srv.readIsolated(ctx, c, s, names)
}

// worthReading leaves out the keys that are listed anyway, and those whose type or TTL does not fit.
func (srv *server) worthReading(
	ctx context.Context, c *cost, s *scanState, names []string, ttlLimit func(name string) time.Duration,
) ([]string, error) {
	names = slices.DeleteFunc(names, func(name string) bool {
		_, isCompanion := srv.of.libraries.Place(name)
		if isCompanion {
			return true
		}
		return s.filter.locks.Has(name) || srv.of.isIsolated(name) || dialect.MatchesAny(s.patterns, name)
	})
	return srv.longLivedStrings(ctx, c, names[:min(len(names), maxIsolatedChecks)], ttlLimit)
}

// readIsolated reads keys, and marks those that may be locks as isolated.
func (srv *server) readIsolated(ctx context.Context, c *cost, s *scanState, names []string) (found []string, err error) {
	about := make([]store.Question, min(len(names), maxIsolatedReads))
	for n := range about {
		about[n].Key = names[n]
	}
	s.forms.keys.attachSamples(about)
	srv.attachFirstReads(about, func(string) bool { return true })
	if err := srv.sample(ctx, c, about, sampleOptions{quiet: true}); err != nil {
		return nil, err
	}
	for _, a := range about {
		if !srv.mayBeJobLock(a.Key, &a.Sample) {
			srv.keepSample(s, a.Key, a.Sample)
			continue
		}
		srv.of.isolated.Store(a.Key, true)
		found = append(found, a.Key)
		_, wasRead := s.filter.samples[a.Key] // the first sample has the idle time
		if !wasRead {
			s.filter.samples[a.Key] = a.Sample
		}
	}
	return found, nil
}

// keepFirstRead takes the filter's read of a key that the search for isolated keys may yet list, on any node.
// Only that read has the idle time. The filter's limits bound their number. Like the search by forms it is for a
// person, since ages decide the order of what a script reads.
func (srv *server) keepFirstRead(s *scanState, key string, sample evidence.Sample) {
	if s.forms.isEnabled && s.siblings != nil && srv.mayBeJobLock(key, &sample) {
		srv.firstReads.Store(key, sample)
	}
}

// attachFirstReads makes those reads the previous samples of some keys, once.
func (srv *server) attachFirstReads(about []store.Question, applies func(key string) bool) {
	for n := range about {
		q := &about[n]
		if q.Known || !applies(q.Key) {
			continue
		}
		first, _ := srv.firstReads.LoadAndDelete(q.Key)
		if sample, wasRead := first.(evidence.Sample); wasRead {
			q.Before = sample
			q.Known = true
		}
	}
}

// mayBeJobLock reports whether a key stores a random token, or is a possible lock for another reason, such as a
// job's name with the value host:pid.
func (srv *server) mayBeJobLock(key string, s *evidence.Sample) bool {
	if s.Presence != evidence.Present || s.Content() != evidence.Legible || isCachedRecord(key, s) {
		return false
	}
	return s.StoresRandomToken(key) || !s.Free() && s.Identify(&srv.of.libraries, key, 0).Is == dialect.Perhaps
}

// longLivedStrings returns the strings that do not expire soon. Those without a TTL come last, since most are data.
// Neither command reads a value or resets the idle time.
func (srv *server) longLivedStrings(
	ctx context.Context, c *cost, names []string, ttlLimit func(name string) time.Duration,
) ([]string, error) {
	b := srv.batch()
	types := make([]*redis.Cmd, len(names))
	ttls := make([]*redis.Cmd, len(names))
	for n, name := range names {
		if srv.allowed("TYPE") {
			types[n] = b.ask(ctx, "type", name)
		}
		ttls[n] = b.ask(ctx, "pttl", name)
	}
	if _, _, err := srv.send(ctx, c, b); err != nil {
		return nil, err
	}

	var expiring, permanent []string
	for n, name := range names {
		kind := srv.readTypeOrValue(types[n]).Type
		isOtherType := kind != "" && kind != "string" // the ACL may deny TYPE
		ms, err := ttls[n].Int64()
		switch {
		case err != nil || isOtherType:
		case ms == -1 && ttlLimit(name) == dialect.Endless:
			permanent = append(permanent, name)
		case clampTTL(ms) >= holds.ExpiresSoon && clampTTL(ms) <= ttlLimit(name):
			expiring = append(expiring, name)
		}
	}
	return append(expiring, permanent...), nil
}

func (d *deployment) isIsolated(key string) bool {
	_, found := d.isolated.Load(key)
	return found
}
