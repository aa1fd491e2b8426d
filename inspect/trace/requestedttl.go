package trace

import (
	"slices"
	"time"

	"dlock/inspect/internal/holds"
)

// A script that is refused sets no TTL, but has it among its arguments. With the key's remaining TTL, that
// gives the age of a hold from before the trace. This file finds that argument and its unit.

// ttlArgument is what is known of the TTL among a script's arguments.
type ttlArgument struct {
	// index is its position, if known says that a successful call has shown that.
	index int
	known bool
	unit  time.Duration // zero if unknown
	// replaced says that a client has set another TTL right after it acquired a lock, and confirmed
	// that one has set the same.
	replaced, confirmed bool
}

// learnUnit takes the words of the script's text.
func (t *ttlArgument) learnUnit(calls func(commands ...string) bool) {
	millis := calls("px", "pexpire", "psetex", "pexpireat")
	seconds := calls("ex", "expire", "setex", "expireat")
	switch {
	case t.known, millis == seconds:
	case millis:
		t.unit = time.Millisecond
	default:
		t.unit = time.Second
	}
}

// learn takes the arguments of a call that has set a TTL.
func (t *ttlArgument) learn(args []string, ttl time.Duration) {
	for i, arg := range args {
		n, isNumber := parseNumber(arg)
		for _, unit := range []time.Duration{time.Millisecond, time.Second} {
			if isNumber && n == int64(ttl.Round(unit)/unit) && (ttl.Round(unit)-ttl).Abs() <= edge {
				t.index = i
				t.unit = unit
				t.known = true
				return
			}
		}
	}
}

// askedTTL is the TTL that a call would have set. It is zero if that is unknown.
type askedTTL struct {
	time.Duration
	// unitGuessed says that the argument was taken as milliseconds, and may be in seconds.
	unitGuessed bool
}

// find returns the TTL among the arguments of a call. Until a call has shown its position, it is the only round number.
func (t *ttlArgument) find(args []string) askedTTL {
	const largest = 1_000_000_000 // larger numbers are timestamps
	var found []int64
	for i, arg := range args {
		n, isNumber := parseNumber(arg)
		isTTL := n%10 == 0
		if t.known {
			isTTL = i == t.index
		}
		inRange := 0 < n && n < largest
		if isNumber && isTTL && inRange {
			found = append(found, n)
		}
	}
	if len(slices.Compact(found)) != 1 {
		return askedTTL{}
	}
	return askedTTL{time.Duration(found[0]) * max(t.unit, time.Millisecond), t.unit == 0}
}

// askedTTL returns the TTL of an attempt, if a holder would have kept it. Symfony acquires each lock for 300 s and
// then sets the application's TTL, so in a sorted set like Symfony's that must have been seen.
func (o *op) askedTTL() askedTTL {
	switch s := o.script; {
	case o.until != 0 && o.until != never:
		return askedTTL{Duration: o.until - o.at}
	case s == nil, s.ttl.replaced, o.scored && !s.ttl.confirmed:
		return askedTTL{}
	}
	return o.asked
}

// compareSecondTTL takes a command that sets the TTL of a hold again.
func (h *hold) compareSecondTTL(o *op) {
	if h.acquiredBy == nil || o.at-h.start > prompt {
		return
	}
	if t := &h.acquiredBy.ttl; (o.until - h.until).Abs() <= 2*prompt {
		t.confirmed = true
	} else {
		t.replaced = true
	}
}

// refused returns the attempts that a stored hold has refused. A TTL of unknown unit is in seconds if the hold has far
// more than so many milliseconds left. Whole seconds in milliseconds are left alone, since they may be
// another client's TTL.
func (l *lock) refused(h *hold) holds.Attempts {
	const millisPerSecond = 1000
	const farMore = 10
	all := l.refusals
	left := h.until - instantOf(l.refusals.First)
	mayBeSeconds := l.unitGuessed && all.TTL%time.Second != 0
	if mayBeSeconds && left > farMore*all.TTL && left <= millisPerSecond*all.TTL+edge {
		all.TTL *= millisPerSecond
	}
	return all
}
