package judge

import (
	ordered "container/list"
	"time"

	"dlock/inspect/evidence"
)

const (
	// maxEventsPerLock is how many events are kept per lock.
	maxEventsPerLock = 32
	// maxLockEvents limits the events of all locks together. The least recently changed locks are dropped first.
	maxLockEvents = 100_000
)

// Stats summarises the holds of a lock that were observed from start to end. The zero value has none.
type Stats struct {
	// Holds is their number, Total the sum of their durations, and Longest the maximum.
	Holds          int
	Total, Longest time.Duration
	// Waits counts the holds whose wait time is known; WaitTotal and LongestWait are its sum and maximum.
	Waits                  int
	WaitTotal, LongestWait time.Duration
}

// MeanHold is how long the lock was held on average, known if Holds is not 0.
func (s *Stats) MeanHold() (time.Duration, bool) {
	if s == nil || s.Holds == 0 {
		return 0, false
	}
	return s.Total / time.Duration(s.Holds), true
}

// MeanWait is how long holders had waited on average, known if Waits is not 0.
func (s *Stats) MeanWait() (time.Duration, bool) {
	if s == nil || s.Waits == 0 {
		return 0, false
	}
	return s.WaitTotal / time.Duration(s.Waits), true
}

// lockHistories is an LRU cache of each lock's events and statistics, which outlive the lock's key.
type lockHistories struct {
	limit  int // the limit of events
	events int
	order  ordered.List // of *lockHistory, the most recently changed first
	byKey  map[string]*ordered.Element
}

type lockHistory struct {
	key   string
	ring  ring
	stats Stats
	// expired is the last hold if it expired, and retaken the last expired hold that another soon followed.
	// Either may be nil.
	expired, retaken *expiredHold
	// unexplained is like retaken, but its group has not shown yet that the expiry is an alarm. It may be nil.
	unexplained *expiredHold
	lost        *lostHold // the last hold that ended early with no certain release; may be nil
}

// lockHistoryCost is the size of a lock's entry without events, counted in events.
const lockHistoryCost = 2

func newLockHistories(most int) *lockHistories {
	return &lockHistories{limit: most, byKey: make(map[string]*ordered.Element)}
}

// of returns the entry of a lock, or nil.
func (p *lockHistories) of(key string) *lockHistory {
	if e, ok := p.byKey[key]; ok {
		return e.Value.(*lockHistory)
	}
	return nil
}

// open returns the entry of a lock, creating it if needed, and marks it as the most recently changed.
func (p *lockHistories) open(key string) *lockHistory {
	if e, ok := p.byKey[key]; ok {
		p.order.MoveToFront(e)
		return e.Value.(*lockHistory)
	}
	s := &lockHistory{key: key, ring: ring{size: maxEventsPerLock}}
	p.byKey[key] = p.order.PushFront(s)
	p.events += lockHistoryCost
	return s
}

func (p *lockHistories) add(e Event) {
	s := p.open(e.Key)
	p.events -= len(s.ring.events)
	s.ring.add(e)
	p.events += len(s.ring.events)
	p.shrink()
}

func (p *lockHistories) hold(key string, d time.Duration, wait evidence.Maybe[time.Duration]) {
	s := p.open(key)
	s.stats.Holds++
	s.stats.Total += d
	s.stats.Longest = max(s.stats.Longest, d)
	if wait.Known {
		s.stats.Waits++
		s.stats.WaitTotal += wait.Value
		s.stats.LongestWait = max(s.stats.LongestWait, wait.Value)
	}
	p.shrink()
}

// shrink drops the oldest entries until the limit is met, but keeps the newest.
func (p *lockHistories) shrink() {
	for p.events > p.limit && p.order.Len() > 1 {
		p.remove(p.order.Back())
	}
}

func (p *lockHistories) remove(e *ordered.Element) {
	s := p.order.Remove(e).(*lockHistory)
	delete(p.byKey, s.key)
	p.events -= lockHistoryCost + len(s.ring.events)
}

// dropIdle removes the entries of some locks, unless their latest event is not the release: they are then held again.
func (p *lockHistories) dropIdle(keys []string) {
	for _, key := range keys {
		s := p.of(key)
		if s != nil && len(s.ring.events) > 0 && s.ring.events[len(s.ring.events)-1].Kind == Released {
			p.remove(p.byKey[key])
		}
	}
}

// ring keeps the newest events. Slices that it has returned stay valid: it never overwrites an element.
type ring struct {
	size   int
	events []Event
}

func (r *ring) add(e Event) {
	if len(r.events) >= 2*r.size {
		r.events = append(make([]Event, 0, 2*r.size+1), r.view()...)
	}
	r.events = append(r.events, e)
}

func (r *ring) view() []Event {
	from := max(0, len(r.events)-r.size)
	return r.events[from:len(r.events):len(r.events)]
}
