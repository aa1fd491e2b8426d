package lanes

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/timeorder"
	"dlock/inspect/trace"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// past is what a lock's events say about its holds. The events have the verdicts, and this only pairs them.
type past struct {
	holds []observedHold
	// first is the time of the first event.
	first time.Time
	// busy has the times in which the lock was hot, and unseen those in which it was not read.
	busy, unseen []Period
	// retaken has the acquisitions that raised an alarm about the holder before.
	retaken []time.Time
	// blocking is since when the present hold has had the alarm that clients wait for it, or zero.
	blocking time.Time
	// split is when the present split began, or zero.
	split time.Time

	// lag is how long before an event the lock may have been read last, unless the event is late.
	lag time.Duration
	// hot is since when the lock has been hot, or zero.
	hot     time.Time
	hotEnds []hotEnd
}

// pollLag is the longest time between two reads of a lock that still counts as continuous polling.
func pollLag(s *inspect.Snapshot) time.Duration { return 3*s.Interval + time.Second }

func readEvents(s *inspect.Snapshot, l *inspect.Lock, hotEnds []hotEnd, now time.Time) past {
	p := past{first: now, lag: pollLag(s), hotEnds: hotEnds}
	events := eventsOf(s, l)

	for i := range events {
		p.first = timeorder.Earlier(p.first, events[i].At)
		p.read(&events[i], l.Shared)
	}
	for i := range events { // an operator's event may come before or after its effect
		if events[i].Forced() {
			p.force(&events[i])
		}
	}

	if l.Hot() {
		p.busy = append(p.busy, Period{From: cmp.Or(p.hot, now)})
		return p
	}
	p.addRunning(l, s.At, now)
	p.endHot(now)
	return p
}

func (p *past) read(e *inspect.Event, shared bool) {
	why := e.Why()
	if e.Late() {
		p.unseen = append(p.unseen, Period{e.Earliest(), e.At})
	}
	switch {
	case e.Kind == inspect.WentSplit:
		p.split = e.At
	case e.EndsSplit():
		p.split = time.Time{}
	case e.Kind == inspect.Taken:
		p.endHot(e.At)
		p.begin(e)
	case e.Kind == inspect.HandedOver:
		h := p.running(why.FromToken, shared)
		if h == nil {
			h = p.add(why.FromToken, why.From, e.At)
		}
		p.end(h, e, HandedOver)
		if e.Hot() {
			p.hot = e.At
		} else {
			p.begin(e)
		}
	case e.Kind == inspect.Released:
		p.end(p.holdOf(e, shared), e, Released)
	case e.Kind == inspect.Ended:
		p.end(p.holdOf(e, shared), e, Expired)
	case e.Kind == inspect.Renewed:
		h := p.holdOf(e, shared)
		h.Renewals = append(h.Renewals, e.At)
		h.lastRead = e.At
	case e.Kind == inspect.AlarmRaised && why.Has(inspect.CauseBlocking):
		p.blocking = cmp.Or(p.blocking, e.At)
	case e.Kind == inspect.AlarmEnded:
		p.blocking = time.Time{}
	case e.Kind == inspect.AlarmRaised && why.Has(inspect.CauseAfterExpiry):
		p.raiseLastExpiry()
	}
}

// add begins a hold that was acquired at some time before at.
func (p *past) add(token, owner string, at time.Time) *observedHold {
	name := lockdesc.ClientNamed(owner, token).Series()
	h := observedHold{Hold: Hold{Period: Period{From: at}, StartUnseen: true, Holder: name}}
	if token != "" {
		h.tokenHash = trace.TokenHash(token)
	}
	p.holds = append(p.holds, h)
	return &p.holds[len(p.holds)-1]
}

// running returns the hold with a token that has not ended, or nil. Unless the lock is shared there is only one.
func (p *past) running(token string, shared bool) *observedHold {
	hash := trace.TokenHash(token)
	for i := range slices.Backward(p.holds) {
		h := &p.holds[i]
		if h.Ending == StillHeld && (token == "" || h.tokenHash == hash) {
			return h
		}
		if !shared {
			break
		}
	}
	return nil
}

func (p *past) holdOf(e *inspect.Event, shared bool) *observedHold {
	if h := p.running(e.Token, shared); h != nil {
		return h
	}
	return p.add(e.Token, e.Owner, e.Earliest())
}

func (p *past) begin(e *inspect.Event) {
	if n := len(p.holds); n > 0 && e.Why().Has(inspect.CauseAfterExpiry) && p.holds[n-1].Ending == HandedOver {
		p.holds[n-1].Ending = Expired
	}

	p.split = time.Time{}
	p.add(e.Token, e.Owner, e.At).StartUnseen = e.Late()
	switch {
	case !e.Retaken():
	case e.Why().Has(inspect.CauseAfterExpiry):
		p.raiseLastExpiry()
	default:
		p.retaken = append(p.retaken, e.At)
	}
}

// raiseLastExpiry applies the alarm that a hold expired and another client then acquired the lock.
func (p *past) raiseLastExpiry() {
	for i := len(p.holds) - 2; i >= 0; i-- {
		if p.holds[i].Ending == Expired {
			p.holds[i].Ending = ExpiredUnreleased
			p.retaken = append(p.retaken, p.holds[i+1].From)
			return
		}
	}
}

func (p *past) end(h *observedHold, e *inspect.Event, how Ending) {
	p.blocking = time.Time{}
	p.split = time.Time{}
	h.lastRead = timeorder.Later(h.lastRead, e.Earliest().Add(-p.lag))
	h.To = e.At
	h.Ending = how
	h.EndUnseen = e.Late()
	for i := range p.holds {
		p.holds[i].outlasted = p.holds[i].outlasted || p.holds[i].Ending == StillHeld
	}

	switch {
	case e.Forgotten(), e.CertainlyEvicted():
		h.Ending = Lost
	case e.PossiblyEvicted(), e.Late():
		h.Ending = Unknown
	case h.outlasted: // in older recordings, Held counts only from when it became the first holder
	case e.Held.Known && h.StartUnseen:
		h.From = timeorder.Earlier(h.From, e.At.Add(-e.Held.Value))
		h.StartUnseen = false
	case e.Held.Known: // it stops at the expiry, which the poll came after
		h.To = timeorder.Earlier(h.To, h.From.Add(e.Held.Value))
	}
}

// force marks the hold that an operator has released.
func (p *past) force(e *inspect.Event) {
	for i := range slices.Backward(p.holds) {
		h := &p.holds[i]
		// A hold that dlock found at its start has only the event of its end, which comes a poll after the release.
		begun := !h.From.After(e.At) || h.onlyEndKnown() && h.To.Sub(e.At) <= p.lag
		seemsReleased := h.Ending == Released || h.Ending == HandedOver
		if h.tokenHash == trace.TokenHash(e.Token) && begun && seemsReleased {
			h.Ending = Forced
			return
		}
	}
}

// endHot ends the time without events that follows when a lock becomes hot. No event says when it calmed down,
// so that time counts as not observed unless its end was noted.
func (p *past) endHot(by time.Time) {
	from := p.hot
	if from.IsZero() {
		return
	}
	p.hot = time.Time{}
	i := slices.IndexFunc(p.hotEnds, func(e hotEnd) bool { return e.at.After(from) })
	if i < 0 || p.hotEnds[i].at.Sub(by) > p.lag {
		p.busy = append(p.busy, Period{from, from})
		p.unseen = append(p.unseen, Period{from, by})
		return
	}
	end := cmp.Or(p.hotEnds[i].freeSince, p.hotEnds[i].at)
	p.busy = append(p.busy, Period{from, timeorder.Later(from, timeorder.Earlier(end, by))})
}

// addRunning adds the present holders, of which those that dlock found at its start have no event.
func (p *past) addRunning(l *inspect.Lock, polledAt, now time.Time) {
	for i, o := range p.lastHolders(l) {
		read := readOnQuorum(l, o)
		h := p.running(o.Token, l.Shared)
		if h == nil {
			h = p.add(o.Token, o.Name, cmp.Or(read, now))
		}
		if l.State == inspect.Held {
			read = cmp.Or(read, polledAt)
		}
		h.lastRead = timeorder.Later(h.lastRead, read.Add(-evidence.LatencySlack))

		since := provenSince(l)
		provenEarlier := !since.IsZero() && since.Before(h.From)
		if i == 0 && h.StartUnseen && provenEarlier {
			h.From = since
			h.StartUnseen = l.HeldIsMinimum
		}

		client, traced := l.TracedHolder(o.Token)
		if traced && h.Holder == "" {
			h.Holder = text.Clean(client.Host())
			h.Addr = client.Addr
		}
		// The trace has the time of the acquisition before it lists the hold.
		if client.Certain && client.At.Before(h.From) && h.From.Sub(client.At) < p.lag {
			h.From = client.At
		}
		p.endHot(h.From)
	}
}

// lastHolders returns a lock's holders. If its state is unknown, that is the one that had it until then.
func (p *past) lastHolders(l *inspect.Lock) []inspect.Owner {
	first, _ := l.Holder()
	switch {
	case len(l.Holders()) > 0:
		return l.Holders()
	case l.State == inspect.Held: // its library stores no token
		return []inspect.Owner{{}}
	case l.State != inspect.Unknown, l.HeldSince.IsZero() && readOnQuorum(l, first).IsZero():
		return nil
	case len(p.holds) == 0, p.running(first.Token, l.Shared) != nil:
		return []inspect.Owner{first}
	}
	return nil
}

// readOnQuorum is the last time at which a quorum of nodes was known to store a token, or zero.
func readOnQuorum(l *inspect.Lock, o inspect.Owner) time.Time {
	var reads []time.Time
	for _, c := range l.Copies {
		if c.Stores(o.Token) {
			reads = append(reads, c.SampledAt)
		}
	}
	need := max(1, l.Votes.Need)
	if len(reads) < need {
		return time.Time{}
	}
	slices.SortFunc(reads, time.Time.Compare)
	return reads[len(reads)-need]
}
