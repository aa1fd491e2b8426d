package judge

import (
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Ballot is one node's input to the verdict on one lock: the node's status and its latest sample.
type Ballot struct {
	Node    *NodeStatus
	Answers bool   // the node is reachable, and the sample is current and its own
	Master  string // the configured node that this one replicates, or ""
	Sampled bool   // the node has been queried for this key at least once
	// Late says that the node has not failed, but the poll has gone on without its reply.
	Late bool
	// InCluster says that the node is part of a Redis Cluster, whichever URL has led to it.
	InCluster bool
	// FoundByWrite says that the key was first read when a server reported a write to it.
	FoundByWrite bool
	// Sample is that of the lock's key. For a lock with several keys it represents them all; see [SumParts].
	Sample evidence.Sample
	Parts  *Parts // nil for a lock with one key
	// observed caches the result of observe.
	observed *Observation
}

// observe interprets the node's sample as a vote.
func (b *Ballot) observe() Observation {
	if b.observed != nil {
		return *b.observed
	}
	s := &b.Sample
	if b.Master != "" {
		if b.Sampled && s.Presence != evidence.Absent {
			// The key is a copy of the primary's, or a vote from before the node became a replica. A key
			// that we have no permission for may exist too.
			return Observation{Reply: Silent}
		}
		return Observation{Reply: Free} // no client can acquire a vote on a replica
	}
	if !b.hasUsableSample() {
		return Observation{Reply: Silent}
	}
	if s.Presence == evidence.Absent {
		return Observation{Reply: Free}
	}

	o := Observation{Expiry: s.Expiry()}
	switch {
	case s.Content() == evidence.Unread:
		o.Reply = Blind
		return o
	case s.Content() == evidence.Foreign:
		o.Reply = Foreign
		return o
	}
	o.Reply = Stores
	n := 0
	if only := b.onlyToken(); only != "" {
		n = 1
		o.Token = only
	} else {
		o.Cut = s.Reading.Entry().Cut
		for h, end := range b.holders() {
			n++
			if n == 1 {
				o.Token = h.Token
				o.Expiry = end
			} else {
				o.Others = append(o.Others, Hold{Token: h.Token, Expiry: end})
			}
		}
	}

	switch d := s.Reading.Recognised(); {
	case n == 0 && d.Anonymous:
		o.Reply = Foreign
	case n == 0 && o.Cut:
		o.Reply = Blind
	case n == 0:
		return Observation{Reply: Free}
	case d.Separate:
		o.Reply = Separate
	case b.torn():
		o.Reply = Torn
		for _, other := range b.Parts.others {
			o.Others = append(o.Others, Hold{Token: other, Expiry: o.Expiry})
		}
	default:
		o.Shared = s.Reading.Shared()
	}
	return o
}

// holders iterates over the holders that had not expired when the key was sampled, with their expiries. A
// holder expires with the key, or earlier if the value has a deadline for it.
func (b *Ballot) holders() func(yield func(dialect.Holder, evidence.Expiry) bool) {
	return func(yield func(dialect.Holder, evidence.Expiry) bool) {
		s := &b.Sample
		if !b.legible() {
			return
		}
		end := s.Expiry()
		for h := range s.Reading.Holders {
			e := end
			if !h.Until.IsZero() {
				until, doubt := b.deadlineOf(h)
				if !until.Add(doubt).After(s.Sent()) {
					continue
				}
				if own := (evidence.Expiry{At: until}); own.Before(e) {
					e = own
				}
			}
			if !yield(h, e) {
				return
			}
		}
	}
}

// toLocalTime converts a time from the node's clock to the local one, if the offset is known.
func (b *Ballot) toLocalTime(at time.Time) (time.Time, bool) {
	if at.IsZero() || !b.Node.ClockOffset.Known {
		return time.Time{}, false
	}
	return at.Add(-b.Node.ClockOffset.Value), true
}

// maxClockOffset is the largest offset assumed for a node that does not report its time.
const maxClockOffset = time.Minute

// deadlineOf returns a holder's deadline by the local clock, and by how much it may be too early. A node that
// does not report its time is assumed to have ours, so that an expired holder does not count forever.
func (b *Ballot) deadlineOf(h dialect.Holder) (end time.Time, doubt time.Duration) {
	if end, ok := b.toLocalTime(h.Until); ok {
		return end, 0
	}
	return h.Until, maxClockOffset
}

// expiryOf returns the expiry of a token in the node's latest sample, and whether the token is there.
func (b *Ballot) expiryOf(token string) (evidence.Expiry, bool) {
	// Fast path: this is called very often, and nearly all locks have one holder.
	if only := b.onlyToken(); only != "" {
		if only != token {
			return evidence.Expiry{}, false
		}
		return b.keyExpiry(), true
	}
	_, end, ok := b.find(token)
	return end, ok
}

func (b *Ballot) keyExpiry() evidence.Expiry {
	if o := b.observed; o != nil && o.Reply == Stores && len(o.Others) == 0 {
		return o.Expiry // already computed
	}
	return b.Sample.Expiry()
}

// onlyToken is [evidence.Reading.OnlyToken] of the node's latest sample.
func (b *Ballot) onlyToken() string {
	if b.legible() {
		return b.Sample.Reading.OnlyToken()
	}
	return ""
}

// find returns the holder with this token in the node's latest sample, and its expiry.
func (b *Ballot) find(token string) (dialect.Holder, evidence.Expiry, bool) {
	for h, end := range b.holders() {
		if h.Token == token {
			return h, end, true
		}
	}
	return dialect.Holder{}, evidence.Expiry{}, false
}

// lastExpiry is when the node's last holder expires. Deadlines in the value count, since the key may have no TTL.
func (b *Ballot) lastExpiry() evidence.Expiry {
	end := evidence.Expiry{}
	known := false
	for _, e := range b.holders() {
		end = evidence.Later(end, e)
		known = true
	}
	if !known {
		return b.Sample.Expiry()
	}
	return end
}

// stores reports whether the node's latest sample has this token.
func (b *Ballot) stores(token string) bool {
	if b.torn() || !b.legible() {
		return false
	}
	_, ok := b.expiryOf(token)
	return ok
}

// present reports whether the node's latest sample has found the key.
func (b *Ballot) present() bool { return b.Sampled && b.Sample.Presence == evidence.Present }

// hasUsableSample reports whether the node is reachable, has been queried for the key, and has not denied access.
func (b *Ballot) hasUsableSample() bool {
	return b.Answers && b.Sampled && b.Sample.Presence != evidence.Forbidden
}

// legible reports whether the node's latest sample has a value that can be a lock's.
func (b *Ballot) legible() bool {
	return b.present() && b.Sample.Reading.Usable()
}

// torn reports whether the lock has several keys on the node, and no token is in a majority of them.
func (b *Ballot) torn() bool { return b.Parts != nil && b.Parts.torn }

// has reports whether the node's latest sample has the holder's token, or any value if the token is unknown.
func (b *Ballot) has(h holder) bool {
	return b.present() && (h.tokenUnknown || b.stores(h.token))
}

// voteKnown reports whether the node's vote is known: it currently reports the key as present or absent.
func (b *Ballot) voteKnown() bool { return b.Answers && b.observe().Reply != Silent }
