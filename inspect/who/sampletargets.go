package who

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
)

// A server that is too busy for continuous samples is sampled where the evidence is. Each reason
// to sample leaves a share of the budget for the better ones.
const (
	keepAtExpiry    = 0
	keepAfterExpiry = 0.25
	keepWhenLong    = 0.5
	keepRoutinely   = 0.75
	// opening is the time in which nothing is kept, because users start dlock during an incident.
	opening = 15 * time.Second
)

// sampleTarget is a lock that samples are timed for, because its holder may overrun the TTL or has done so.
type sampleTarget struct {
	key string
	// expiry is set for a hold that lasts unusually long, and until for one that has had a successor.
	expiry, until time.Time
	ended         trace.Hold // of the latter
}

// targetLongHolds finds the holds that outlast those of their group without a renewal.
func (p *Polled) targetLongHolds(s inspect.Snapshot) {
	p.targets = slices.DeleteFunc(p.targets, func(a sampleTarget) bool { return s.At.After(a.until) })
	for _, l := range s.Locks {
		if len(p.targets) < maxTargets && outlastsItsGroup(l, s.Groups, s.At) {
			p.targets = append(p.targets, sampleTarget{key: l.ID.Key, expiry: l.Expiry.At})
		}
	}
}

func outlastsItsGroup(l *inspect.Lock, groups inspect.Groups, now time.Time) bool {
	left, expires := l.Expiry.Remaining(now)
	isTimedHold := l.State == inspect.Held && expires && !l.HeldSince.IsZero()
	if !isTimedHold || l.Renewals > 0 || !l.IsCertain() {
		return false
	}
	g := groups.Of(l.ID.Key)
	lastFifth := left < l.FullTTL/5
	if g == nil {
		return lastFifth
	}
	isLong := g.P50 > 0 && now.Sub(l.HeldSince) > 2*g.P50
	return g.Released >= g.Expired && (lastFifth || isLong)
}

// targetLateCommand waits for the late command of a hold that has had a successor, for twice as long as it lasted.
func (p *Polled) targetLateCommand(key string, now time.Time, h trace.Hold) {
	const shortest, longest = 5 * time.Second, 5 * time.Minute
	a := sampleTarget{key: key, ended: h, until: now.Add(min(max(shortest, 2*h.End.Sub(h.Start)), longest))}
	p.targets = slices.Insert(p.targets[:min(len(p.targets), maxTargets-1)], 0, a)
}

// keep is the share of its budget that a sample of a server must leave now. has selects the server's keys.
func (p *Polled) keep(now time.Time, has func(key string) bool) float64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.polling.Began.IsZero() || now.Sub(p.polling.Began) < opening {
		return 0
	}
	share := keepRoutinely
	for _, a := range p.targets {
		switch {
		case !has(a.key):
		case a.expiry.IsZero():
			share = min(share, keepAfterExpiry)
		case a.expiry.Sub(now) < sampleTime*3/4:
			return keepAtExpiry
		default:
			share = min(share, keepWhenLong)
		}
	}
	return share
}

// confirmExpiries passes to a server's replay the holds that polling has seen expire or vanish.
func (s *server) confirmExpiries(p *Polled) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, a := range p.targets {
		if h := a.ended; h.Ending == trace.Expired {
			s.replay.ConfirmExpiry(s.node.DB(), a.key, h.TokenHash, h.End.Add(s.offset))
		} else if h.Ending == trace.Lost {
			s.replay.RecordEarlyEnd(h.TokenHash)
		}
	}
}

// SetVisible takes the locks on a live view's screen, which requests for globs then include.
func (p *Polled) SetVisible(keys []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.visible = keys
}

// addKeys adds to a request for globs the visible locks, those that samples are timed for, and with
// Request.Retried some of those that exist.
func (p *Polled) addKeys(r Request) Request {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(r.Globs) == 0 && !r.Any {
		return r
	}
	keys := slices.Clone(p.visible)
	for _, a := range p.targets {
		keys = append(keys, a.key)
	}
	if r.Retried {
		keys = append(keys, p.storedKeys(maxActive)...)
	}
	r.Keys = slices.Clone(r.Keys)
	for _, key := range keys {
		if !slices.Contains(r.Keys, key) && len(r.Keys) < maxLocks {
			r.Keys = append(r.Keys, key)
		}
	}
	return r
}

// storedKeys lists the first n locks that exist, those with problems first.
func (p *Polled) storedKeys(n int) (keys []string) {
	for _, l := range p.polling.Last.Locks {
		if len(keys) >= n {
			break
		}
		if l.Companion == nil && l.State != inspect.Expired && !l.Has(inspect.Data) {
			keys = append(keys, l.ID.Key)
		}
	}
	return keys
}
