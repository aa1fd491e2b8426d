package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// events compares what the nodes say now with what they last said, and adds
// one event for each thing that happened to the lock as a whole. Nothing is an
// event in the first step: what is there then was there before.
func (c *Case) events() {
	tr, v := c.track, &c.verdict
	changes := c.changeNodes()
	h, settled := v.holder()
	before := tr.holder
	var certain evidence.Moment // when the lock was last held as before
	if before.held && (!settled || h != before) {
		certain = c.certainly(before)
	}
	if open := tr.contention(); !settled || open.forgot != nil || open.released != 0 || tr.certain != 0 {
		if open.forgot, open.released, tr.certain = nil, 0, 0; !settled {
			open.forgot, open.released, tr.certain = changes.forgot, changes.released, certain
		}
		tr.contend(open)
	}
	if c.steps == 0 {
		return
	}
	if settled && h != before {
		tr.lack, tr.doubt = nil, false
	}
	if tr.turnover.hot() || c.unconfirmed && !settled {
		return
	}
	pause := longPause(c.interval)
	late := certain != 0 && evidence.MomentOf(c.now)-certain > evidence.Moment(pause)
	// over tells the end of a hold; where its time had come, no node is to blame.
	over := func(h holder, e evidence.Expiry, text string) *Event {
		kind := c.endOf(h, e)
		if kind == Released {
			text = changes.withLoss(text)
		}
		return c.event(kind, h, sometime(certain, c.now, pause, text))
	}
	votes := func() string {
		if c.onRow() {
			return "or earlier: a row lock is visible only while it has waiters"
		} else if c.Store != dialect.Redis || len(c.ballots) == 1 {
			return ""
		}
		return fmt.Sprintf("%d of %d nodes", v.Agree, len(c.ballots))
	}
	rest := func(lead string) string {
		if v.Agree == 0 {
			return ""
		}
		return lead + votes() + " still " + plural(v.Agree, "stores", "store") + " a token, below quorum"
	}
	taken := false
	gone, came := c.comings()
	switch {
	case v.State == Split:
		if !tr.split {
			first, _ := v.subject()
			c.lock = &Lock{ID: ID{Key: c.id.Key}, Votes: Votes{Need: c.Quorum, Of: len(c.ballots)}}
			c.fillOwners()
			c.event(WentSplit, first, c.splitText())
			tr.lack, tr.doubt = nil, before.held
		}
		return
	case !settled:
		if before.held && !before.blind {
			c.changeVotes(changes, before)
		}
		return
	case before.strange && !h.held:
		return // what was there was no lock
	case before.held && !h.held:
		text := rest("")
		if text == "" && c.onRow() {
			text = "or it no longer has waiters"
		}
		c.ended(over(before, tr.expiry, text), late)
		for _, g := range tr.contention().also {
			over(holder{held: true, token: g.Token}, g.Expiry, text)
		}
		return
	case !h.held:
		if tr.split {
			c.event(c.lastLoss(), holder{}, splitOver+rest("; "))
		}
		return
	case !before.held:
		// A lock whose nodes had not all been heard before was not
		// necessarily free.
		taken = tr.settled || !c.notBefore(h).IsZero()
		if taken {
			text := votes()
			if slices.ContainsFunc(c.ballots, func(b *Ballot) bool { return b.tells() && !b.has(h) }) {
				text += " when first seen"
			}
			c.event(Taken, h, sometime(evidence.MomentOf(c.notBefore(h)), c.now, pause, text))
			for _, token := range came {
				if token != h.token {
					c.event(Taken, holder{held: true, token: token}, "shared with other holders")
				}
			}
		}
	case before.blind != h.blind:
		// A token that cannot be read may be there still; what is no token has taken
		// its place.
		const what = "a non-token value"
		switch {
		case v.Strange:
			c.ended(over(before, tr.expiry, "replaced by "+what), late)
		case before.strange:
			c.event(Taken, h, votes()+"; previously "+what)
			taken = true
		}
		if !taken {
			return
		}
	case len(gone) == 1 && len(came) == 1 && len(tr.contention().also) == 0 && v.Holders == 1:
		taken = true
		if late { // it may have been free in between
			over(before, tr.expiry, "")
			c.event(Taken, h, sometime(certain, c.now, pause, votes()))
			break
		}
		if c.endOf(before, tr.expiry) == Ended {
			changes.forgot = nil
		}
		e := c.event(HandedOver, h, changes.withLoss("from "+cmp.Or(c.ownerName(before), unnamed(c.Store, before.token))))
		c.ended(e, late)
	default:
		for _, g := range gone {
			other := holder{held: true, token: g.Token}
			e := c.event(c.endOf(other, g.Expiry), other, sometime(certain, c.now, pause, "other holders remain"))
			if g.Token == before.token {
				c.ended(e, late)
			}
		}
		for _, token := range came {
			c.event(Taken, holder{held: true, token: token}, "shared with other holders")
		}
		if before == h {
			c.changeHeld(changes, h)
		}
	}
	if v.Expiry.Never && !tr.noTTL && !c.bySession() && (taken || tr.settled) {
		text := "the key has no TTL"
		if c.Store != dialect.Redis {
			text = "not tied to a session or lease"
		}
		c.event(WentNoTTL, h, text)
	}
}

// comings compares who holds a lock with who held it when that was last known.
func (c *Case) comings() (gone []Hold, came []string) {
	tr := c.track
	holds := c.verdict.Tallies[:c.verdict.Holders]
	had := func(token string) bool {
		return tr.holder.held && !tr.holder.blind && tr.holder.token == token ||
			slices.ContainsFunc(tr.contention().also, func(h Hold) bool { return h.Token == token })
	}
	for _, t := range holds {
		if !had(t.Token) {
			came = append(came, t.Token)
		}
	}
	if len(holds) == 0 {
		return nil, came
	}
	has := func(token string) bool {
		return slices.ContainsFunc(holds, func(t Tally) bool { return t.Token == token })
	}
	if h := tr.holder; h.held && !h.blind && !has(h.token) {
		gone = append(gone, Hold{Token: h.token, Expiry: tr.expiry})
	}
	for _, h := range tr.contention().also {
		if !has(h.Token) {
			gone = append(gone, h)
		}
	}
	return gone, came
}

// sometime adds to what happened that nobody saw when: at some time after the given
// moment, zero if that is not known, and longer ago than the pause that is usual.
func sometime(last evidence.Moment, now time.Time, pause time.Duration, text string) string {
	ago := time.Duration(evidence.MomentOf(now) - last)
	if last == 0 || ago <= pause {
		return text
	}
	if text != "" {
		text = "; " + text
	}
	return unseen + human(ago.Round(time.Second)) + text
}

// ended enters a hold that is over into the lock's statistics, if it was seen
// from its beginning to its end, and writes into the event how long it lasted, which is not beyond
// its time to live, and its holder had waited. late says that it may have ended long
// before.
func (c *Case) ended(end *Event, late bool) {
	tr := c.track
	// Of a hold that one read saw, only the time between the reads around it is known.
	if tr.holder != tr.subject || late || tr.samples < 2 || c.onRow() {
		return
	}
	since, minimum := tr.seenSince(c.now, c.interval)
	if since.IsZero() || minimum || since.After(c.now) {
		return
	}
	if r := tr.lastRead; r != nil && r.Recognised().Library == dialect.Dlock {
		if one, ok := r.Holder(tr.holder.token); ok && !one.Since.IsZero() && !one.Since.After(since) {
			end.Waited = evidence.Known(since.Sub(one.Since))
		}
	}
	over := c.now
	if e := tr.expiry; e.IsKnown() && !e.Never && e.At.Before(c.now) {
		// Nobody looked at that very moment.
		over = evidence.Later(evidence.Expiry{At: since}, e).At
	}
	end.Held = evidence.Known(over.Sub(since))
	c.past.hold(c.id.Key, end.Held.Value, end.Waited)
}

// changeHeld is for a lock that is held as before by the same token.
func (c *Case) changeHeld(changes nodeChanges, h holder) {
	tr, v := c.track, &c.verdict
	if h.blind {
		return
	}
	c.changeVotes(changes, h)
	// The quorum's end must have moved too: a single copy's may tremble where a
	// node's clock does.
	later := !tr.expiry.Never && !v.Expiry.Never && v.Expiry.At.After(tr.expiry.At.Add(evidence.RenewalStep))
	if changes.renewed && later && tr.lastRenewal < tr.round && c.renewedBy(h) >= c.Quorum {
		tr.renewals++
		tr.lastRenewal = evidence.MomentOf(c.now)
		tr.rhythm.beat(c.now, c.pause() <= 2*c.interval+rhythmSlack)
		left, _ := v.Expiry.Remaining(c.now)
		text := human(left) + " left"
		if tr.lastRead.Repeats(h.token) {
			tr.resetAge(c.now)
			text += "; or reacquired, as its value is not unique"
		}
		c.event(Renewed, h, text)
	}
}

// nodeChanges is what changed on single nodes since their last answers.
type nodeChanges struct {
	lost, gained []string // names: of the first token, where it is the holder's
	// forgot are those that lost it while they were away: restarted without their
	// data, perhaps, so that nobody need have given the lock back. Those that came back
	// before it was known how the lock stands are among them.
	forgot []string
	// released is when the holder's release was seen, if that was before any client held the lock again.
	released evidence.Moment
	// late says that one of those that gained it was seen without it after the
	// token had been there for a while.
	late    bool
	renewed bool
}

func (c *Case) changeNodes() nodeChanges {
	tr := c.track
	var changes nodeChanges
	had := tr.holder
	again := false
	for n, b := range c.ballots {
		if !b.Answers || !b.Sampled || b.Sample.Presence == evidence.Forbidden {
			continue
		}
		nt := &tr.nodes[n]
		if kind := changeOf(*nt, b.Sample); kind != "" && c.steps > 0 {
			changes.renewed = changes.renewed || kind == Renewed
			again = again || kind == Renewed && tr.inRound(nt.last)
			nt.last = &nodeChange{kind: kind, at: c.now}
		}
		has := b.has(had)
		if !had.held || had.blind || !nt.answered() {
			continue
		}
		last := nt.ballot(b.Node)
		hadIt := !nt.torn && last.stores(had.token)
		switch {
		case hadIt && !has:
			changes.lost = append(changes.lost, b.Node.Name)
			// A node that is away misses renewals, so its copy may expire long before the lock.
			if last.Sample.Received().Before(c.absent[b.Node.Name]) && endKind(last.Sample.Expiry(), b.Sample.Asked) == Released {
				changes.forgot = append(changes.forgot, b.Node.Name)
			}
		case !hadIt && has:
			changes.gained = append(changes.gained, b.Node.Name)
			changes.late = changes.late || b.Sample.AbsentAt().After(tr.firstSeen.Time().Add(nodeByNode))
		}
	}
	if again {
		tr.round = evidence.MomentOf(c.now)
	}
	if before := tr.contention().forgot; before != nil {
		now := changes.forgot
		changes.forgot = nil
		for _, b := range c.ballots { // in the order of the nodes, not of their return
			if slices.Contains(before, b.Node.Name) && !b.has(had) || slices.Contains(now, b.Node.Name) {
				changes.forgot = append(changes.forgot, b.Node.Name)
			}
		}
	}
	// Where enough others do not have it, by their last word, it was over without the
	// restart.
	others := 0
	for _, b := range c.ballots {
		if len(changes.forgot) > 0 && b.Sampled && !b.has(had) && !slices.Contains(changes.forgot, b.Node.Name) {
			others++
		}
	}
	if earlier := tr.contention().released; earlier != 0 && !c.stillStored(had) {
		changes.released = earlier
	} else if c.verdict.State != Held && c.releaseSeen(had) {
		changes.released = evidence.MomentOf(c.now)
	}
	// A holder that finds its lock lost deletes the remaining copies, so a release rules
	// out a loss only if no node had restarted by then.
	restartedFirst := func(node string) bool {
		at := c.started[node]
		return !at.IsZero() && at.Before(changes.released.Time())
	}
	if changes.released != 0 && !slices.ContainsFunc(changes.forgot, restartedFirst) || others > len(c.ballots)-c.Quorum {
		changes.forgot = nil
	}
	return changes
}

// withLoss adds to how a hold ended which nodes came back without its token.
func (changes nodeChanges) withLoss(text string) string {
	if len(changes.forgot) == 0 {
		return text
	}
	if text != "" {
		text += "; "
	}
	if changes.released != 0 {
		text += restDeleted + "; "
	}
	return text + list(changes.forgot) + cameBack
}

// endOf tells how a hold is over that expired at the given time if nothing else
// happened. It had ended when so many nodes had it no longer that the others were
// too few; before that, copies may have run out at their time one by one.
func (c *Case) endOf(h holder, e evidence.Expiry) EventKind {
	var few [fewNodes]*evidence.Trip
	missed := few[:0]
	for _, b := range c.ballots {
		if b.tells() && !b.has(h) {
			missed = append(missed, b.Sample.Asked)
		}
	}
	if len(missed) == 0 {
		return endKind(e, &evidence.Trip{Sent: c.now, Received: c.now})
	}
	slices.SortFunc(missed, func(a, b *evidence.Trip) int { return a.Begin().Compare(b.Begin()) })
	return endKind(e, missed[min(len(c.ballots)-c.Quorum, len(missed)-1)])
}

// lastLoss tells how the copies went that went last: Ended if the time of each had come.
func (c *Case) lastLoss() EventKind {
	last := nodeChange{kind: Released}
	for _, n := range c.track.nodes {
		if l := n.last; l != nil && (l.kind == Ended && l.at.After(last.at) || l.kind == Released && !l.at.Before(last.at)) {
			last = *l
		}
	}
	return last.kind
}

// changeOf names what happened on one node between two answers, "" for
// nothing.
func changeOf(before nodeTrack, s evidence.Sample) EventKind {
	b := before.sample()
	switch {
	case !before.answered():
		if s.Presence == evidence.Present && s.Missed != nil {
			return Taken
		}
		return ""
	case b.Presence == evidence.Present && s.Presence == evidence.Absent:
		return endKind(b.Expiry(), s.Asked)
	case b.Presence == evidence.Absent && s.Presence == evidence.Present:
		return Taken
	case b.Presence != evidence.Present || s.Presence != evidence.Present:
		return ""
	case !evidence.SameValue(b, s):
		return valueChange(b.Reading, s.Reading)
	case !b.Never && s.Never:
		return WentNoTTL
	case evidence.Renewed(b, s):
		return Renewed
	default:
		return ""
	}
}

// endKind tells an end whose time had come from one that came early: the copy
// was missing in the answer of the given round trip.
func endKind(e evidence.Expiry, missed *evidence.Trip) EventKind {
	if !e.Never && !e.At.IsZero() && !e.At.After(missed.End().Add(evidence.RenewalStep)) {
		return Ended
	}
	return Released
}

// valueChange names what happened to a key that holds something else now.
func valueChange(before, after *evidence.Reading) EventKind {
	if before == nil || after == nil {
		return HandedOver
	}
	without := func(r, other *evidence.Reading) bool {
		return slices.ContainsFunc(r.Tokens(), func(token string) bool { _, ok := other.Holder(token); return !ok })
	}
	switch went, came := without(before, after), without(after, before); {
	case came && !went:
		return Taken
	case went && !came:
		return Released
	default:
		return HandedOver
	}
}

// ownerName is what a holder is called, "" when that is not known.
func (c *Case) ownerName(h holder) string {
	if name := c.storedName(h); !c.masksHolder(h) || c.showsName(name) {
		return name
	}
	return ""
}

// storedName is the name in a holder's value, which may be part of a secret.
func (c *Case) storedName(h holder) string {
	if !h.held || h.blind {
		return ""
	}
	for n, b := range c.ballots {
		if one, ok := b.Sample.Reading.Holder(h.token); ok {
			return one.Owner
		}
		if one, ok := c.track.nodes[n].got.Holder(h.token); ok {
			return one.Owner
		}
	}
	if one, ok := c.track.lastRead.Holder(h.token); ok {
		return one.Owner
	}
	return ""
}

// event adds an event of the lock. What it returns is good until the next event.
func (c *Case) event(kind EventKind, h holder, text string) *Event {
	token := h.token
	if c.masksHolder(h) {
		token = dialect.Mask(token)
	}
	c.Add(Event{At: c.now, Kind: kind, Key: c.id.Key, Token: token, Owner: c.ownerName(h), Text: text, Perhaps: c.track.identity.Is == dialect.Perhaps})
	return &c.pending[len(c.pending)-1]
}
