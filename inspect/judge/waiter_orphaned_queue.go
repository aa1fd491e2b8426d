package judge

import (
	"fmt"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// OrphanAfter is how long a queue may exist without its lock before it is reported. A handover is far shorter.
const OrphanAfter = 5 * time.Second

// Orphan is a key that looks like an auxiliary key, such as a queue, of a lock that does not exist.
type Orphan struct {
	evidence.Sighting
	Since time.Time
	Asked bool // the user named this key
}

// Orphaned classifies a key that may be an auxiliary key without its lock; locked is set if the lock
// exists. It returns the row to show, if any, whether the key is itself a lock, and whether to stop
// watching it.
func (t *History) Orphaned(id ID, o *Orphan, ballots Ballots, locked bool) (row *Lock, isLock, gone bool) {
	var there []evidence.Sample
	silent := false
	odd := false
	for _, b := range ballots {
		switch {
		case !b.Answers || !b.Sampled:
			silent = true
		case b.Sample.Presence == evidence.Present:
			there = append(there, b.Sample)
			if kind := b.Sample.Reading.Type(); kind != "" {
				o.Type = kind
			}
			odd = odd || !o.Place.Confirms(b.Sample.Reading.Entry())
		}
	}

	switch {
	case odd:
		return nil, true, false
	case len(there) == 0 && !silent, !o.Asked && locked:
		return nil, false, true
	case len(there) == 0:
		return nil, false, false
	}

	stays := o.Asked || t.now.Sub(o.Since) >= OrphanAfter
	for _, one := range there {
		stays = stays || one.IdleAsked && t.now.Sub(one.TouchedAt()) >= OrphanAfter
	}
	if !stays {
		return nil, false, false
	}
	l := orphanRow(id, o.Companion, locked, ballots, t.Quorum, t.now)
	return &l, false, false
}

// orphanRow builds the row of an auxiliary key, which has no holder.
func orphanRow(id ID, c evidence.Companion, locked bool, ballots Ballots, quorum int, now time.Time) Lock {
	l := Lock{
		ID: id, Resource: id.Key, Library: dialect.Unknown, Type: c.Type, State: Expired, Companion: &c,
		Votes: Votes{Need: quorum, Of: len(ballots)},
	}

	var names []string
	for _, b := range ballots {
		one := Copy{Node: b.Node.Name, Answer: AnswerFree, Error: b.Sample.Err()}
		s := &b.Sample
		if b.Sampled {
			one.SampledAt = s.Sent()
			one.RTT = s.Received().Sub(s.Sent())
		}
		switch {
		case !b.Answers && b.Node.State == NodeDenied, b.Answers && s.Presence == evidence.Forbidden:
			one.Answer = AnswerDenied
		case !b.Answers:
			one.Answer = AnswerUnreachable
			one.Error = b.Node.Error
		case !b.Sampled:
			one.Answer = AnswerPending
		case s.Presence == evidence.Present:
			one.Type = s.Reading.Type()
			one.Expiry = s.Expiry()
			l.Expiry = evidence.Later(l.Expiry, one.Expiry)
			l.describe(s.Reading)
			names = append(names, b.Node.Name)
			if s.IdleAsked {
				if idle := max(0, now.Sub(s.TouchedAt())); !l.Idle.Known || idle < l.Idle.Value {
					l.Idle = evidence.Known(idle)
				}
			}
		}
		if one.Answer == AnswerUnreachable || one.Answer == AnswerDenied {
			l.Votes.Unreachable++
		}
		l.Copies = append(l.Copies, one)
	}

	l.Kind = ""
	l.Anonymous = false
	l.Shared = false
	if !locked && c.Role.Waits() {
		l.Findings = []Finding{orphanFinding(c, names, l.Expiry, now)}
	}
	return l
}

// orphanFinding describes a key of waiters whose lock does not exist. names are the nodes that store it.
func orphanFinding(c evidence.Companion, names []string, expiry evidence.Expiry, now time.Time) Finding {
	severity := Low
	if c.Role == dialect.RoleQueue {
		severity = Medium
	}
	advice := "If clients are waiting although the lock is free, remove this key with the program that created it."
	if _, ok := expiry.Remaining(now); ok {
		advice = fmt.Sprintf("It expires at %s unless renewed; if clients are waiting although the lock is free, remove it with the program that created it.",
			clock(expiry.At, now))
	}
	if dialect.IsFairQueue(c.Key, c.Of) {
		advice = fmt.Sprintf("Run dlock why on %s, with the same connection options, to see which waiter is next, if any. %s",
			dialect.Quote(c.Of), advice)
	}
	return Finding{
		ID: evidence.FindingOrphan, Severity: severity, Advice: advice,
		Text: fmt.Sprintf("On %s, this is the %s of lock %s, which dlock did not find: its waiters may be gone or stuck.",
			list(names), c.Role, dialect.Quote(c.Of)),
	}
}
