package who

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
)

// maxPolled bounds the keys whose history is kept, and maxIncidents those among them with a finding.
const maxPolled, maxIncidents = 4 * maxLocks, 200

// Polled keeps what a Watch shows of each hold: how it ended, and whether that is an alarm. Samples
// add who held it. The zero value is empty. It is safe for concurrent use.
type Polled struct {
	mu      sync.Mutex
	polling Polling
	keys    map[string]*polledKey
	aims    []aim
	visible []string
	// incidents counts the keys that have some, and dropped says that there were more.
	incidents int
	dropped   bool
	blindAt   time.Time // when Polling.Blind last grew
}

// Polling is what a Watch has covered.
type Polling struct {
	Began time.Time
	Last  inspect.Snapshot
	// Holds counts those that were seen to end. Blind is the time without a quorum of nodes, or without polls.
	Holds int
	Blind time.Duration
	Gaps  []Gap // of the first maxIncidents locks that had one
}

// Gap is a time without polls in which a lock's TTL ran out unless it was renewed, and after which
// another client held the lock. Its holder may have lost it, or have renewed and released it.
type Gap struct {
	Key      string
	From, To time.Time
}

type polledKey struct {
	holds     []trace.Hold // that have ended, oldest first
	incidents map[string]*incident
	gap       Gap // in which the last hold ended, or zero
	// notMeantToExpire is set once a hold was renewed, or one of its group released.
	notMeantToExpire bool
}

// incident is the latest alarm of one kind on a key.
type incident struct {
	hold, next trace.Hold // next is zero until a client has acquired the lock
	reason     inspect.Reason
	confidence trace.Confidence
	at         time.Time
	count      int
	earlier    *incident // applies again if samples disprove this one
}

// Observe takes the next snapshot of a Watch.
func (p *Polled) Observe(s inspect.Snapshot) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := p.polling.Last
	if p.keys == nil {
		p.keys, p.polling.Began = make(map[string]*polledKey), s.At
	} else if pause := s.At.Sub(last.At); s.Target.Up() < s.Target.Needed() || pause > 3*s.Interval+time.Second {
		p.polling.Blind, p.blindAt = p.polling.Blind+pause, s.At
	}
	events, _ := s.NewEvents(last.EventCount())
	before := sync.OnceValue(func() map[string]*inspect.Lock { return locksByKey(last) })
	for _, e := range events {
		if endsHold := e.Kind == inspect.Released || e.Kind == inspect.Ended || e.Kind == inspect.HandedOver; endsHold && !e.EndsSplit() {
			k, l := p.key(e.Key), before()[e.Key]
			k.holds = append(k.holds[max(0, len(k.holds)+1-trace.MaxHistory):], endedHold(l, &e))
			k.notMeantToExpire = k.notMeantToExpire || l != nil && l.Renewals > 0
			p.polling.Holds++
		}
		p.noteGap(&e)
		if status, alarm := e.Status(); alarm && !e.Perhaps {
			p.note(&e, status)
		}
	}
	p.polling.Last = s
	p.aimAt(s)
}

// noteGap records a hold whose expiry fell into a time without polls, once the next holder appears.
func (p *Polled) noteGap(e *inspect.Event) {
	switch k := p.keys[e.Key]; {
	case k == nil || e.Perhaps:
	case e.Kind == inspect.Ended && e.Late() && p.blindAt.After(e.Earliest()):
		k.gap = Gap{e.Key, e.Earliest(), e.At}
	case e.Kind == inspect.Taken:
		listed := slices.ContainsFunc(p.polling.Gaps, func(g Gap) bool { return g.Key == e.Key })
		if e.At.Sub(k.gap.To) < time.Minute && !listed && len(p.polling.Gaps) < maxIncidents {
			p.polling.Gaps = append(p.polling.Gaps, k.gap)
		}
	}
}

func locksByKey(s inspect.Snapshot) map[string]*inspect.Lock {
	byKey := make(map[string]*inspect.Lock, len(s.Locks))
	for _, l := range s.Locks {
		byKey[l.ID.Key] = l
	}
	return byKey
}

// key returns the history of a key. To make room, it drops the older half of those without a finding.
func (p *Polled) key(key string) *polledKey {
	if p.keys[key] == nil && len(p.keys) >= maxPolled {
		ended := func(key string) time.Time { return p.keys[key].holds[len(p.keys[key].holds)-1].End }
		quiet := slices.DeleteFunc(slices.Collect(maps.Keys(p.keys)), func(key string) bool { return p.keys[key].incidents != nil })
		slices.SortFunc(quiet, func(a, b string) int { return ended(a).Compare(ended(b)) })
		for _, old := range quiet[:len(quiet)/2] {
			delete(p.keys, old)
		}
	}
	if p.keys[key] == nil {
		p.keys[key] = new(polledKey)
	}
	return p.keys[key]
}

func storedHold(l *inspect.Lock) (h trace.Hold, ok bool) {
	if l == nil || l.State == inspect.Expired {
		return h, false
	}
	h = trace.Hold{Start: l.HeldSince, StartSeen: !l.HeldSince.IsZero() && !l.HeldIsMinimum}
	if h.Start.IsZero() { // a lock has no age during an outage
		for _, e := range l.History {
			if e.Kind == inspect.Taken || e.Kind == inspect.HandedOver {
				h.Start = e.At
			}
		}
	}
	for _, c := range l.Copies {
		h.Start = cmp.Or(h.Start, c.SampledAt)
	}
	if o, named := l.Holder(); named {
		h.TokenHash = trace.TokenHash(o.Token)
	}
	return h, !h.Start.IsZero()
}

// endedHold is the hold that an event ends. before is its lock in the previous snapshot, or nil.
func endedHold(before *inspect.Lock, e *inspect.Event) trace.Hold {
	h, known := storedHold(before)
	// During an outage the snapshot may lack the hold, which must still match its sampled one.
	if h.Start = cmp.Or(h.Start, e.Earliest()); h.TokenHash == "" && e.Token != "" && e.Kind != inspect.HandedOver && !e.Perhaps {
		h.TokenHash = trace.TokenHash(e.Token)
	}
	due := known && before.Expiry.IsKnown() && !before.Expiry.Never && !before.Expiry.At.After(e.At)
	switch h.End = e.At; {
	case e.Forgotten(), e.SurelyEvicted():
		h.Ending = trace.Lost
	case e.Hot() || e.Late() || e.PossiblyEvicted():
		h.Ending = trace.Unknown
	case e.Kind == inspect.Ended || e.Why().Has(inspect.CauseAfterExpiry):
		if h.Ending = trace.Expired; due {
			h.End = before.Expiry.At
		}
	case due && e.Kind == inspect.HandedOver:
		h.Ending = trace.Unknown
	default:
		h.Ending, h.EndInferred = trace.Released, true
	}
	return h
}

// note takes an alarm about the hold that has ended last.
func (p *Polled) note(e *inspect.Event, status inspect.Status) {
	k, reason, id := p.keys[e.Key], e.Why(), trace.IDLost
	if k == nil || k.incidents == nil && p.incidents >= maxIncidents {
		p.dropped = true
		return
	}
	if k.incidents == nil {
		k.incidents = make(map[string]*incident)
		p.incidents++
	}
	if reason.Has(inspect.CauseAfterExpiry) {
		id = trace.IDOverrun
	}
	hold, in := k.holds[len(k.holds)-1], cmp.Or(k.incidents[id], new(incident))
	if !in.hold.End.Equal(hold.End) { // a loss and the next acquisition are one incident
		in.earlier = nil
		in = &incident{hold: hold, reason: reason, confidence: trace.Suspected, count: in.count + 1, earlier: k.incidents[id]}
		k.incidents[id] = in
	}
	if in.at = e.At; !status.Unconfirmed {
		in.confidence = trace.Likely
	}
	if e.Kind == inspect.Taken || e.Kind == inspect.HandedOver {
		in.next = trace.Hold{Start: e.At, StartSeen: true, TokenHash: trace.TokenHash(e.Token)}
		p.aimAfter(e.Key, e.At, hold)
	}
}
