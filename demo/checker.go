package demo

import (
	"errors"
	"sync"
	"time"

	"dlock/lockcore"
)

// visits is how many of the last visits are remembered.
const visits = 2000

// Visit is one worker's time inside a resource.
type Visit struct {
	Worker, Resource string
	Fence            int64
	From, To         time.Time // To is zero while it is inside
	// StoppedAt and WokenAt are when the worker was stopped in it and when
	// it went on, zero if it was not or has not yet.
	StoppedAt, WokenAt time.Time
	// LeaseEnded is when its lock ended before it left, zero if it did not.
	LeaseEnded time.Time
	// Expired says that it ended because it was not renewed in time.
	Expired bool
	// Expires is when a lock that nothing renews expires: that of [Naive], or of a worker that died.
	// It is zero where that is not known.
	Expires time.Time
	// Double says that another worker was inside when it entered.
	Double bool
	// Died says that the worker died inside.
	Died    bool
	Outcome Outcome
}

// checker sees every worker that enters and leaves, and shares this process's
// clock with them, so it cannot be fooled by the nodes. It is safe for
// concurrent use.
type checker struct {
	mu     sync.Mutex
	within map[string]map[*stay]bool
	past   []Visit // a ring
	oldest int
}

// stay is a visit that is not over.
type stay struct {
	Visit
	checker *checker
	valid   func() bool
	left    func() time.Duration
	row     string // see inside
	wants   string // the resource that the worker waits for meanwhile
}

// enter records that a worker is inside. It tells whether another worker is, and
// whether both have locks that are valid.
func (c *checker) enter(resource, worker string, in inside) (s *stay, double, violation bool) {
	v := Visit{Worker: worker, Resource: resource, Fence: in.fence, From: time.Now(), Expires: in.expires}
	s = &stay{Visit: v, checker: c, valid: in.valid, left: in.left, row: in.row}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.within == nil {
		c.within = make(map[string]map[*stay]bool)
	}
	if c.within[resource] == nil {
		c.within[resource] = make(map[*stay]bool)
	}
	for other := range c.within[resource] {
		if other.row != s.row {
			continue
		}
		double = true
		// A holder whose lease has just ended has been told to leave and
		// may not have got round to it.
		if other.valid() && s.valid() {
			violation = true
		}
	}
	s.Double = double
	c.within[resource][s] = true
	return s, double, violation
}

// note changes what is known of a visit while it is on.
func (s *stay) note(change func(*Visit)) {
	s.checker.mu.Lock()
	defer s.checker.mu.Unlock()
	if s.To.IsZero() {
		change(&s.Visit)
	}
}

// noteLockEnded records, once, that the worker's lock has ended while it is inside.
func (s *stay) noteLockEnded(cause error) {
	lost, isLoss := errors.AsType[*lockcore.LostError](cause)
	s.note(func(v *Visit) {
		if v.LeaseEnded.IsZero() {
			v.LeaseEnded, v.Expired = time.Now(), isLoss && lost.Reason == lockcore.LossExpired
		}
	})
}

func (s *stay) leave() {
	c := s.checker
	c.mu.Lock()
	defer c.mu.Unlock()
	s.To = time.Now()
	delete(c.within[s.Resource], s)
	if len(c.past) < visits {
		c.past = append(c.past, s.Visit)
		return
	}
	c.past[c.oldest] = s.Visit
	c.oldest = (c.oldest + 1) % visits
}

// inside names a worker that is inside a resource, "" if there is none.
func (c *checker) inside(resource string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	for s := range c.within[resource] {
		return s.Worker
	}
	return ""
}

// since returns the visits that were not over at a moment, oldest first by
// their end; those that are on come last.
func (c *checker) since(t time.Time) []Visit {
	c.mu.Lock()
	defer c.mu.Unlock()
	var all []Visit
	for i := range c.past {
		if v := c.past[(c.oldest+i)%len(c.past)]; !v.To.Before(t) {
			all = append(all, v)
		}
	}
	for _, stays := range c.within {
		for s := range stays {
			all = append(all, s.Visit)
		}
	}
	return all
}
