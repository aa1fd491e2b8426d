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

// A cron job's lock has no lock word, but is isolated: few other keys have similar names. See
// [dialect.Libraries.IsIsolated]. The search for such keys runs once per node at the end of the first pass, when all
// names are known.
// It queries the type and TTL of up to maxIsolatedChecks keys, and reads the values of up to maxIsolatedReads of them.
// [server.findNamedSiblings] may later read up to maxIsolatedReads more values.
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

// worthReading returns the names whose type and TTL fit a cron job's lock. It leaves out companions, and the keys that
// are listed already or match a glob. ttlLimit gives the longest TTL to accept for a name.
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
		// The filter's earlier sample is kept, since the filter's read may have reset the key's idle time.
		_, wasRead := s.filter.samples[a.Key]
		if !wasRead {
			s.filter.samples[a.Key] = a.Sample
		}
	}
	return found, nil
}

// keepFirstRead saves the sample of a key that the [keyFilter] has read and not listed, if the key may be a cron job's
// lock. Some node may later list the key as isolated, and by then the filter's read may have reset its idle time. The
// filter's limits on reads also bound the number of saved samples.
// Nothing is saved unless spot checks are enabled. A saved idle time gives the lock an age. In output meant for
// scripts, which usually has no spot checks, that age would change the order of the locks.
func (srv *server) keepFirstRead(s *scanState, key string, sample evidence.Sample) {
	if s.forms.isEnabled && s.siblings != nil && srv.mayBeJobLock(key, &sample) {
		srv.firstReads.Store(key, sample)
	}
}

// attachFirstReads sets Before in each question whose key has a sample from [server.keepFirstRead], and then forgets
// that sample. It skips the questions that have a previous sample already, and the keys for which applies is false.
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
// Neither TYPE nor PTTL reads a value or resets the idle time.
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
		// kind is "" if the ACL denies TYPE. The key is then assumed to be a string.
		isOtherType := kind != "" && kind != "string"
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
