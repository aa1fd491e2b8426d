package holds

import (
	"slices"
	"time"
)

// The release of a lost lock changes nothing on the server, so only a trace shows that its job has ended. That may be
// the trace of another server, and long after later holds have replaced the record of the lost one.

type holdName struct{ key, tokenHash string }

// AwaitRelease has the log keep the failed release of a lost hold. It returns the time of the last one, or zero.
func (l *Log) AwaitRelease(key, tokenHash string) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	name := holdName{key, tokenHash}
	at, isAwaited := l.failedReleases[name]
	if !isAwaited {
		l.setFailedRelease(name, time.Time{})
	}
	return at
}

// RecordFailedRelease takes a release that did not find its token. It may come before polling has noticed the loss.
func (l *Log) RecordFailedRelease(key, tokenHash string, at time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	name := holdName{key, tokenHash}
	_, isAwaited := l.failedReleases[name]
	if isAwaited {
		l.failedReleases[name] = at
		l.markContended(key)
		return
	}
	mayBeLost := func(r *Record) bool {
		h := r.hold()
		return h.TokenHash == tokenHash && !h.Ended()
	}
	k := l.find(key)
	if k != nil && slices.ContainsFunc(k.records, mayBeLost) {
		l.setFailedRelease(name, at)
	}
}

func (l *Log) setFailedRelease(name holdName, at time.Time) {
	if l.failedReleases == nil || len(l.failedReleases) >= maxKeys { // at worst, an alarm lasts for its lock's TTL
		l.failedReleases = make(map[holdName]time.Time)
	}
	l.failedReleases[name] = at
}
