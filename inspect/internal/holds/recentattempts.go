package holds

import (
	"slices"
	"time"

	"dlock/inspect/timeorder"
)

// A read of a key can be newer than the trace, which sees no replies and learns only later which attempt has
// succeeded. The commands that it has seen so far still show that the hold is young.

// offer is an attempt to acquire a lock with a unique token.
type offer struct {
	tokenHash string
	at        time.Time
}

// maxOffers is the number of attempts that are kept of a key.
const maxOffers = 4

// Offered notes an attempt with a unique token that may have succeeded.
func (t *Trace) Offered(key, tokenHash string, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.offers == nil || len(t.offers) >= maxKeys { // they matter only for a few seconds
		t.offers = make(map[string][]offer)
	}
	others := slices.DeleteFunc(t.offers[key], func(o offer) bool { return o.tokenHash == tokenHash })
	t.offers[key] = append(others[max(0, len(others)+1-maxOffers):], offer{tokenHash, at})
}

// Reacquired returns the latest traced release of a token after which the key had that token again, and since when it
// had. Both are zero if there is none. tokenHash is called only if the trace has seen such a release.
func (l *Log) Reacquired(key string, tokenHash func() string) (released, acquired time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	k := l.find(key)
	if k == nil {
		return released, acquired
	}
	for i, first := range k.records {
		was := first.traced
		if was == nil || was.Ending != Released || !was.End.After(released) {
			continue
		}
		for _, r := range k.records[i+1:] {
			next := r.traced
			isAgain := next != nil && next.TokenHash == was.TokenHash && !next.Start.Before(was.End)
			if isAgain && was.TokenHash == tokenHash() {
				released = was.End
				acquired = next.Start
				break
			}
		}
	}
	return released, acquired
}

// NotBefore returns a time at which the hold that a read has found had not begun according to a trace, or zero.
// It is for a hold that the trace has not recorded. tokenHash is called only if the trace knows the key.
func (l *Log) NotBefore(key string, tokenHash func() string) (at time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, o := range l.offers[key] {
		if o.tokenHash == tokenHash() {
			return o.at
		}
	}
	if k := l.find(key); k != nil {
		for _, r := range k.records {
			if r.traced != nil && r.traced.Ending == Released {
				at = timeorder.Later(at, r.traced.End)
			}
		}
	}
	return at
}
