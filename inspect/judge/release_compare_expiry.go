package judge

import (
	"cmp"
	"math"
	"slices"
	"time"

	"dlock/inspect/evidence"
)

// This file makes a release compare the expiry too, for tokens that may not identify one acquisition.

// IfNoExpiry returns a plan that each node carries out only if its copy has no TTL at that moment.
func (p Plan) IfNoExpiry() Plan {
	p.NoExpiry = true
	p.Steps = slices.Clone(p.Steps)
	for i := range p.Steps {
		if s := &p.Steps[i]; s.Send && s.action != nil {
			s.compare(seenTTL{never: true})
		}
	}
	return p
}

// AsConfirmed returns the plan for a user who was shown the lock and has confirmed the release. No format
// proves that a value is unique, so each node also compares the expiry that was shown.
func (p Plan) AsConfirmed() Plan {
	p.Confirmed = true
	p.Steps = slices.Clone(p.Steps)
	for i := range p.Steps {
		s := &p.Steps[i]
		if p.from == nil || !s.Send {
			continue
		}
		if s.action == nil || s.seen != nil {
			continue
		}
		c := p.from.Copies[slices.IndexFunc(p.from.Copies, func(c Copy) bool { return c.Node == s.Node })]
		if at := slices.IndexFunc(c.Parts(), func(part Part) bool { return part.Key == s.Key }); at >= 0 {
			c = partCopy(c, c.Parts()[at], p.Token)
		}
		s.compareShown(p.from, c, ownerWith(p.from, p.Token))
	}
	return p
}

// Reconfirmed returns the plan for a user who was shown a [Change] and has confirmed again. On Redis that
// is [Plan.ByValue], if the plan was confirmed.
func (p Plan) Reconfirmed() Plan {
	switch {
	case p.from == nil:
		p.Confirmed = false
		p.ifActive = p.ifHeld
		return p.EvenIfActive()
	case p.Confirmed:
		return p.ByValue()
	}
	return p
}

// ByValue returns a plan for Redis that releases whichever hold has the token, so that a lock whose key is
// written all the time can be released. The condition of [Plan.IfNoExpiry] still applies.
func (p Plan) ByValue() Plan {
	if p.from == nil {
		return p
	}
	p.ValueOnly = true
	p.Confirmed = false
	p.Guard = nil
	p.Steps = slices.Clone(p.Steps)
	for i := range p.Steps {
		if s := &p.Steps[i]; s.plain != nil && !p.NoExpiry {
			s.action = s.plain
			s.seen = nil
			s.Command = s.plain.Command
		}
	}
	p.rewordNotUnique(mayReleaseNewerHold)
	return p
}

// compareShown makes a step compare the expiry of its copy. A node that did not report one is compared with
// the owner's other copies.
func (s *Step) compareShown(l *Lock, c Copy, o Owner) {
	expiry := c.Expiry
	seen := seenTTL{at: c.SampledAt, rtt: c.RTT, clock: c.clock}
	if !expiry.IsKnown() || seen.at.IsZero() {
		expiry = o.Expiry
		seen = seenTTL{at: lastRead(l)}
	}
	if expiry.IsKnown() && !seen.at.IsZero() {
		seen.never = expiry.Never
		seen.left = expiry.At.Sub(seen.at)
		s.compare(seen)
	}
}

func (s *Step) compare(seen seenTTL) {
	a, ok := s.action.Unchanged(seen.shown())
	if !ok {
		return
	}
	// The script allows for an error of a second, and the read accounts for up to half its round trip.
	if seen.clock != 0 && !seen.never && seen.rtt < time.Second {
		a = a.ExpiringAt(seen.at.Add(seen.left + seen.rtt/2 + seen.clock.ahead()))
	}
	s.plain = cmp.Or(s.plain, s.action)
	s.action = &a
	s.seen = &seen
	s.Command = a.Command
}

// nodeClock is a node's ClockOffset, packed to keep [Copy] small: 2 × milliseconds + 1, or 0 if unknown.
type nodeClock int32

func clockOf(n *NodeStatus) nodeClock {
	if ms := n.ClockOffset.Value.Milliseconds(); n.ClockOffset.Known && max(ms, -ms) <= math.MaxInt32/2 {
		return nodeClock(2*ms + 1)
	}
	return 0
}

func (c nodeClock) ahead() time.Duration { return time.Duration(c>>1) * time.Millisecond }

// release returns the action that removes the token from the step's key at this time.
func (s Step) release(now time.Time) evidence.Action {
	if s.seen == nil {
		return *s.action
	}
	a, _ := s.action.Unchanged(s.seen.maxRemaining(now))
	return a
}

// seenTTL is a TTL as it was read. A release compares it to detect a renewal or a new acquisition.
type seenTTL struct {
	at    time.Time     // when it was queried
	rtt   time.Duration // the round trip of that query
	never bool
	left  time.Duration
	clock nodeClock
}

// shown is the TTL that was read, or negative for no TTL.
func (s seenTTL) shown() time.Duration {
	if s.never {
		return -1
	}
	return max(0, s.left)
}

// maxRemaining is the largest TTL that the copy can have at now if it was not written since, or negative for no TTL.
func (s seenTTL) maxRemaining(now time.Time) time.Duration {
	if s.never {
		return -1
	}
	elapsed := max(0, now.Sub(s.at))
	// PTTL is truncated to a millisecond.
	return max(0, s.left-elapsed+s.rtt+time.Millisecond+evidence.OtherClockSlack+evidence.ClockDrift(elapsed))
}
