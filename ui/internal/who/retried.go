package who

import (
	"maps"
	"slices"
	"time"

	"dlock/inspect/dialect"
)

const (
	// A key is retried after minRetries attempts that span minRetryTime. Fewer may be a repeated
	// request's idempotency key, and faster ones several clients that fill a cache at once.
	minRetries, minRetryTime = 3, 500 * time.Millisecond
	// retryMemory is for how long an attempt waits for the next. With the byte budget, it bounds memory.
	retryMemory = time.Minute
)

// attempts are the SET NX commands on one key since it was last deleted or expired.
type attempts struct {
	n          int
	first      time.Time // by the server's clock
	last       op
	sampled    time.Time // the end of the last attempt's sample, by our clock
	sameTokens bool      // all had one value
}

// retries finds keys on which clients keep trying SET NX with a token. Such a key is used as a lock
// even if it is classified as data. It reads no key, since most SET NX commands may be on data.
type retries map[string]*attempts

// observe takes a key's operations of one sample.
func (r retries) observe(key string, ops []op, sampled time.Time) {
	for _, o := range ops {
		switch tok := o.token(); {
		case o.kind == opRelease:
			delete(r, key)
		// Constants and numbers are also those of counters and "done" flags.
		case o.kind == opTry && (tok.unique || tok.name):
			a := r[key]
			if a == nil || a.last.ttl > 0 && o.at.Sub(a.last.at) > a.last.ttl {
				a = &attempts{first: o.at, last: o, sameTokens: true}
				r[key] = a
			}
			a.sameTokens = a.sameTokens && tok == a.last.token()
			a.n, a.last, a.sampled = a.n+1, o, sampled
		}
	}
}

// has reports whether a key is retried.
func (r retries) has(key string) bool {
	a := r[key]
	return a != nil && a.n >= minRetries && a.last.at.Sub(a.first) >= minRetryTime
}

// contends reports whether a retried key stores another client's token. A client that repeats the
// stored value only makes sure that its data exists.
func (r retries) contends(key string, stored []string) bool {
	return r.has(key) && len(stored) > 0 && (!r[key].sameTokens || !slices.Contains(stored, r[key].last.token().hash))
}

// findRetried adds the samples to s.retries.
func (s *Session) findRetried(r Request, samples map[*server]*sample, serverOf func(string) *server) {
	for srv, got := range samples {
		for key, ops := range got.ops {
			if r.Retried && serverOf(key) == srv && !dialect.MatchesAny(r.Data, key) {
				s.retries.observe(key, ops, got.end)
			}
		}
	}
	maps.DeleteFunc(s.retries, func(_ string, a *attempts) bool { return time.Since(a.sampled) > retryMemory })
}

// retriesExpected reports whether no waiter is known, and further attempts could still show one.
func (s *Session) retriesExpected() bool {
	for _, f := range s.locks {
		if len(f.waits) > 0 {
			return false
		}
	}
	for key := range s.retries {
		if s.locks[key] == nil && !s.retries.has(key) {
			return true
		}
	}
	return false
}
