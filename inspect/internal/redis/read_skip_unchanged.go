package redis

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// coverage says which writes a tracker is known to have reported in one poll: all writes of keys with one of the
// prefixes, between the times since and drained. The zero value covers nothing.
type coverage struct {
	prefixes       []string
	since, drained time.Time
}

// unchangedKeys fills in the samples of keys without reading them, where the scan or tracking of the same poll has
// shown that they are unchanged.
type unchangedKeys struct {
	server *server
	scan   *scanState
	find   *store.Find
	// written has the names that tracking has reported after the time lastDrained.
	written     map[string]struct{}
	lastDrained time.Time
	// pass is the time span of a pass that began and ended within this poll and left no key unread. It is nil if there
	// was no such pass.
	pass *evidence.Trip
	// redirected is when a key was last read on another server after MOVED or ASK. Tracking on this server misses
	// writes there, so it proves nothing about a sample from before that time.
	redirected time.Time
}

// newUnchangedKeys collects what this poll's scan and tracking have shown about unchanged keys. It is called after the
// scan, which started at began. written has the keys that tracking has reported since the time lastDrained.
func (srv *server) newUnchangedKeys(
	s *scanState, f *store.Find, began, lastDrained time.Time, written []string,
) *unchangedKeys {
	u := &unchangedKeys{
		server:      srv,
		scan:        s,
		find:        f,
		lastDrained: lastDrained,
		written:     make(map[string]struct{}, len(written)),
	}
	for _, name := range written {
		u.written[name] = struct{}{}
	}
	if s.Passes > f.Last.Passes && !s.Began.Before(began) && s.Unread == 0 {
		u.pass = &evidence.Trip{Sent: s.Began, Received: srv.Now()}
	}
	srv.mu.Lock()
	defer srv.mu.Unlock()
	u.redirected = srv.redirectedAt
	return u
}

// answer fills in a key's sample without reading the key, if the key is known to be unchanged. It returns true if it
// has filled in the sample. u may be nil.
func (u *unchangedKeys) answer(a *store.Question) bool {
	if u == nil || !a.Known || a.Fresh {
		return false
	}
	// A key that was missing (Ended) need not be read if the scan or tracking shows that it is still missing. A cluster
	// is the exception: while the key's slot migrates, the key would be created on another server, unseen by this
	// server's scan. There the read is skipped only if the caller relies on tracking for the key (Settled).
	staysMissing := a.Ended && (a.Settled || u.server.of.topology != evidence.Cluster)
	switch {
	case (a.Settled || staysMissing) && u.isUnwritten(a):
		a.Sample = advanced(a.Before, u.scan.coverage.drained)
	case staysMissing && u.passWouldFind(a.Key):
		a.Sample = evidence.Sample{Asked: u.pass}.Succeeds(a.Before)
	default:
		return false
	}
	return true
}

// isUnwritten reports whether tracking shows that no client has written a key since its last sample.
func (u *unchangedKeys) isUnwritten(a *store.Question) bool {
	_, written := u.written[a.Key]
	// The sample must be from the last poll. u.written has only the writes since then, and so cannot prove that an
	// older sample is current.
	isOfLastPoll := !u.lastDrained.IsZero() && !a.Before.Received().Before(u.lastDrained)
	if written || !isOfLastPoll {
		return false
	}
	return u.covers(a.Key, a.Before.Sent()) && a.Before.Sent().After(u.redirected)
}

// covers reports whether tracking would have reported every write of key since the time from.
func (u *unchangedKeys) covers(key string, from time.Time) bool {
	c := &u.scan.coverage
	return !from.Before(c.since) && slices.ContainsFunc(c.prefixes, func(prefix string) bool {
		return strings.HasPrefix(key, prefix)
	})
}

// passWouldFind reports whether the pass of this poll would have returned a key as a lock if it existed.
func (u *unchangedKeys) passWouldFind(key string) bool {
	s := u.scan
	srv := u.server
	if u.pass == nil || s.filter.data.Has(key) {
		return false
	}
	_, isCompanion := srv.of.libraries.Place(key)
	if isCompanion {
		return false
	}
	return dialect.MatchesAny(s.patterns, key) || s.discover && srv.discovers(key)
}

// absentUntil returns the last time at which a newly found key is known to have been absent. That is at least passed,
// the start of a pass that did not find the key. It is the time of the last poll if tracking has covered the key since
// passed and has reported it only now. u may be nil.
func (u *unchangedKeys) absentUntil(key string, passed time.Time) time.Time {
	if u == nil || !u.lastDrained.After(passed) || !u.covers(key, passed) {
		return passed
	}
	if _, written := u.written[key]; !written || !u.server.readsWhenWritten(u.find, key) {
		return passed
	}
	return u.lastDrained
}

// advanced returns a copy of an unchanged key's sample, as if its reply had arrived at the time to. Both ends of the
// round trip move by the same amount, so that the expiry and its margin of error stay the same.
func advanced(s evidence.Sample, to time.Time) evidence.Sample {
	if s.Presence != evidence.Present {
		return evidence.Sample{Asked: &evidence.Trip{Sent: to, Received: to}}.Succeeds(s)
	}
	elapsed := max(0, to.Sub(s.Received()))
	if !s.Never {
		s.Life -= elapsed
	}
	s.Asked = &evidence.Trip{Sent: s.Sent().Add(elapsed), Received: s.Received().Add(elapsed)}
	return s
}

// skipStillAbsent checks with MEMORY USAGE whether the keys of ended locks are still missing. It fills in the samples
// of the missing keys, and returns the other questions.
// PTTL, EXISTS and TYPE of a missing key would count in keyspace_misses, and so lower a cache's hit ratio.
func (srv *server) skipStillAbsent(ctx context.Context, c *cost, questions []*question) ([]*question, error) {
	if !srv.allowed("MEMORY") || !slices.ContainsFunc(questions, func(q *question) bool { return q.Ended }) {
		return questions, nil
	}
	b := srv.batch()
	sizes := make(map[*question]*redis.Cmd)
	for _, q := range questions {
		if q.Ended {
			sizes[q] = b.ask(ctx, "memory", "usage", q.Key)
		}
	}
	sent, received, err := srv.send(ctx, c, b)
	if err != nil {
		return nil, err
	}
	at := &evidence.Trip{Sent: sent, Received: received}
	return slices.DeleteFunc(questions, func(q *question) bool {
		size := sizes[q]
		if size == nil {
			return false
		}
		if !nilReply(size.Err()) {
			srv.recordRejection("MEMORY", size.Err())
			return false
		}
		q.Sample = evidence.Sample{Asked: at}.Succeeds(q.Before)
		return true
	}), nil
}
