package release

import (
	"errors"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// HoldID is what tells one hold from a later one with the same token, and from itself after a renewal. It is
// the value of release --hold. The zero value says that nothing does.
type HoldID struct{ facts []fact }

// fact is one property of a hold. A lock on several nodes can have several of one kind.
type fact struct {
	kind factKind
	at   time.Time
	// slack is the possible error of at. It is not printed: a comparison uses that of the later read.
	slack time.Duration
}

type factKind string

const (
	factExpires   factKind = "expires" // by the local clock, which needs no permission for TIME
	factNoTTL     factKind = "no-ttl"
	factSince     factKind = "since" // a timestamp beside the token, in a hash or a sorted set
	factUntil     factKind = "until" // likewise, a deadline
	factStatement factKind = "statement"

	unknownHold = "unknown"
)

// HoldIDOf describes the hold of a token as it was read.
func HoldIDOf(l *inspect.Lock, token string) HoldID {
	var h HoldID
	if l.Assess(nil, l.LastRenewal).Holder.RenewedByWaiters {
		return h // the expiry moves all the time
	}
	for _, f := range factsOf(l, token) {
		setByAnyHolder := f.isExpiry() && len(l.Holders()) > 1
		if !setByAnyHolder && !slices.ContainsFunc(h.facts, f.printsAs) {
			h.facts = append(h.facts, f)
		}
	}
	return h
}

func factsOf(l *inspect.Lock, token string) (facts []fact) {
	if l.Habits.Session {
		at := l.LastStatement(token)
		if !at.IsZero() {
			facts = append(facts, fact{kind: factStatement, at: at})
		}
		return facts
	}

	slack := evidence.SlowReplySlack
	if !l.OnRedis() {
		slack *= 2 // etcd reports a TTL in whole seconds
	}
	for _, c := range l.Copies {
		replied := c.Answer == inspect.AnswerHeld || c.Answer == inspect.AnswerOther
		switch {
		case !replied || !c.Stores(token) || !c.Expiry.IsKnown():
		case c.Expiry.Never:
			facts = append(facts, fact{kind: factNoTTL})
		default:
			facts = append(facts, fact{factExpires, c.Expiry.At.Add(c.RTT / 2), slack + c.RTT})
		}
	}

	i := slices.IndexFunc(l.Owners, func(o inspect.Owner) bool { return o.Token == token })
	if i < 0 || !l.OnRedis() || l.Type == "string" { // a string's timestamps are part of its token
		return facts
	}
	for _, f := range []fact{{factSince, l.Owners[i].Since, slack}, {factUntil, l.Owners[i].Until, slack}} {
		if !f.at.IsZero() {
			facts = append(facts, f)
		}
	}
	return facts
}

func (f fact) isExpiry() bool { return f.kind == factExpires || f.kind == factNoTTL }

func (f fact) printsAs(o fact) bool {
	return f.kind == o.kind && f.at.Round(time.Second).Equal(o.at.Round(time.Second))
}

func (f fact) String() string {
	switch f.kind {
	case factNoTTL:
		return string(f.kind)
	case factStatement:
		return string(f.kind) + ":" + f.at.UTC().Format(time.RFC3339Nano)
	}
	return string(f.kind) + ":" + f.at.UTC().Round(time.Second).Format(time.RFC3339)
}

func (h HoldID) String() string {
	if h.Unknown() {
		return unknownHold
	}
	parts := make([]string, len(h.facts))
	for i, f := range h.facts {
		parts[i] = f.String()
	}
	return strings.Join(parts, ",")
}

var errHold = errors.New("expected expires:TIME, since:TIME, until:TIME, statement:TIME, no-ttl or unknown, exactly as dlock why prints it")

// ParseHoldID reads the result of [HoldID.String].
func ParseHoldID(s string) (HoldID, error) {
	var h HoldID
	if s == unknownHold {
		return h, nil
	}
	for part := range strings.SplitSeq(s, ",") {
		kind, stamp, _ := strings.Cut(part, ":")
		at, err := time.Parse(time.RFC3339Nano, stamp)
		hasTime := slices.Contains([]factKind{factExpires, factSince, factUntil, factStatement}, factKind(kind))
		if part != string(factNoTTL) && (!hasTime || err != nil) {
			return HoldID{}, errHold
		}
		h.facts = append(h.facts, fact{kind: factKind(kind), at: at})
	}
	return h, nil
}

// Unknown reports whether there is nothing to compare.
func (h HoldID) Unknown() bool { return len(h.facts) == 0 }

// OnlyNoTTL reports whether all that is known of the hold is that it has no TTL.
func (h HoldID) OnlyNoTTL() bool { return len(h.facts) == 1 && h.facts[0].kind == factNoTTL }

// Identifies reports whether the next hold would differ from this one. weak says that it may have the same token.
func (h HoldID) Identifies(weak bool) bool {
	return !h.Unknown() && (!weak || slices.ContainsFunc(h.facts, func(f fact) bool { return f.kind != factNoTTL }))
}

// Difference says how a later read of a hold differs from its [HoldID].
type Difference struct {
	Kind DifferenceKind
	By   time.Duration // for OtherExpiry and OtherTimestamp
}

// DifferenceKind is what has changed in a hold.
type DifferenceKind int

const (
	SameHold       DifferenceKind = iota
	NotComparable                 // the later read lacks the expiry or the last statement
	OtherStatement                // its session has run another one
	LostTTL
	GainedTTL
	OtherExpiry
	OtherTimestamp // the one that the holder stores beside its token
)

// Matches reports whether a later read shows the same hold of the token.
func (h HoldID) Matches(l *inspect.Lock, token string) bool {
	return h.Compare(l, token).Kind == SameHold
}

// Compare returns the first difference between h and a later read of the token's hold.
func (h HoldID) Compare(l *inspect.Lock, token string) Difference {
	compared := false
	for _, is := range factsOf(l, token) {
		i := slices.IndexFunc(h.facts, func(was fact) bool {
			return was.kind == is.kind || was.isExpiry() && is.isExpiry()
		})
		if i < 0 {
			continue
		}
		compared = true
		isSame := func(was fact) bool { return was.kind == is.kind && is.at.Sub(was.at).Abs() <= is.slack }
		if !slices.ContainsFunc(h.facts, isSame) {
			return difference(h.facts[i], is)
		}
	}
	if !compared && !h.Unknown() {
		return Difference{Kind: NotComparable}
	}
	return Difference{Kind: SameHold}
}

func difference(was, is fact) Difference {
	by := is.at.Sub(was.at).Abs()
	switch {
	case is.kind == factStatement:
		return Difference{Kind: OtherStatement}
	case is.kind == factNoTTL:
		return Difference{Kind: LostTTL}
	case was.kind == factNoTTL:
		return Difference{Kind: GainedTTL}
	case is.kind == factExpires:
		return Difference{Kind: OtherExpiry, By: by}
	}
	return Difference{Kind: OtherTimestamp, By: by}
}
