package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/internal/timetext"
	"dlock/inspect/trace"
)

// This file adds the holds that polling has seen end to the log, whose rules compare a hold with its group.
// An alarm needs evidence that no common, healthy use of keys produces. The findings "renewing" and
// "usually-expires" explain why a lock has no alarm. Recordings and saved documents keep them, so the
// status follows from them.

// UsuallyExpires reports whether the lock is old or has a long TTL, and its group expires by design.
func (l *Lock) UsuallyExpires() bool { return l.hasFinding(evidence.FindingUsuallyExpires) }

// Renewing reports whether the lock is held longer than StuckAfter but is renewed on time, like a leader's.
func (l *Lock) Renewing() bool { return l.hasFinding(evidence.FindingRenewing) }

// isFoundLeader reports whether a search has found a lock that is renewed on time. The user has not asked about it,
// so its age is no fault.
func (l *Lock) isFoundLeader() bool { return l.OnlyFound && l.Renewing() }

// InLeak reports whether the lock is one of those of a leak, and is not muted. The status does not show that,
// since a worse one such as no-expiry comes first.
func (l *Lock) InLeak() bool {
	return !l.Muted && (l.hasFinding(evidence.FindingLeak) || l.hasFinding(evidence.FindingLeaked))
}

// trackEnding records the holds that the events of this step have ended.
func (c *Case) trackEnding(events []Event) {
	tr := c.track
	isPossible := tr.identity.Is == dialect.Perhaps && c.Store == dialect.Redis
	if !tr.holder.held || tr.identity.Is != dialect.Lock && !isPossible {
		return
	}
	if c.steps == 0 || c.isRowLock() {
		return
	}
	if h, settled := c.verdict.holder(); tr.turnover.hot() && settled && h != tr.holder {
		end := Event{At: c.now} // a hot lock has no event for each hold
		c.recordEnding(end.withReason(c.since(c.lastQuorumAt(tr.holder), "")))
		return
	}
	for i := range events {
		e := &events[i]
		isEnd := e.Kind == Released || e.Kind == Ended || e.Kind == HandedOver
		// Two renewals give the period, so later ones add nothing.
		isEarlyRenewal := e.Kind == Renewed && tr.renewals <= 2
		switch {
		case isEnd && !e.EndsSplit():
			c.recordEnding(e)
		case isEarlyRenewal && !isPossible && c.wasRenewed() && !c.extract:
			c.Holds.AddSign(c.id.Key, holds.Upkeep, c.now)
			c.Holds.MarkRenewed(c.id.Key)
		}
	}
}

// wasRenewed reports whether the holder has extended its TTL. A new TTL of a value that may repeat can be another
// acquisition, unless it came before the expiry. For a value that names its holder it also needs a watchdog's pace.
func (c *Case) wasRenewed() bool {
	tr := c.track
	kind := tr.lastRead.ValueKind(tr.holder.token)
	if kind == dialect.RandomValue {
		return tr.wasExtended || tr.renewals > 0 && !tr.lastRead.Repeats(tr.holder.token)
	}
	period := tr.renewalTimer.period()
	return period > 0 && period < tr.fullTTL*2/3 && kind == dialect.HolderValue
}

// storedOwnToken reports whether the value of the hold that has ended looks random, and no earlier hold is known to
// have had it, as the holds of one worker or for one digest have.
func (c *Case) storedOwnToken() bool {
	tr := c.track
	if !tr.lastRead.Repeats(tr.holder.token) {
		return true
	}
	if !tr.lastRead.LooksRandom(tr.holder.token) {
		return false
	}
	return !slices.Contains(c.earlierTokens(), trace.TokenHash(tr.holder.token))
}

// storedConstant reports whether other holds may have the value of the one that has ended. Flags store numbers and raw
// bytes too, so those are a token only if the key's earlier holds had other values.
func (c *Case) storedConstant() bool {
	token := c.track.holder.token
	if !c.track.lastRead.Repeats(token) {
		return false
	}
	next, _ := c.verdict.holder()
	if next == c.track.holder {
		return true
	}
	isNumber := strings.Trim(token, "-0123456789") == "" || dialect.IsRandomFraction(token)
	needsOthers := isNumber || dialect.IsRawBytes(token)
	return !c.storedOwnToken() || needsOthers && len(c.earlierTokens()) == 0
}

// earlierTokens has the hashes of the key's holds that had ended when the tracked one was first seen.
func (c *Case) earlierTokens() (hashes []string) {
	for _, h := range c.Holds.History(c.id.Key) {
		if h.TokenHash != "" && h.Ended() && !h.End.After(c.track.firstSeen().Time()) {
			hashes = append(hashes, h.TokenHash)
		}
	}
	return hashes
}

// recordEnding makes the observation of the hold that an event ends.
func (c *Case) recordEnding(event *Event) {
	tr := c.track
	behaviour := c.track.lastRead.Recognised().Habits
	h := holds.Hold{
		Start:    event.Earliest(),
		End:      c.untilExpiry(tr.expiry),
		Ending:   c.endingOf(event),
		TTL:      tr.fullTTL,
		NoTTL:    tr.expiry.Never,
		Constant: c.storedConstant(),
		Renewed:  c.wasRenewed(),
		Enqueued: behaviour.Enqueued,
		Lingers:  behaviour.Lingers,
	}
	if !tr.holder.tokenUnknown {
		h.TokenHash = trace.TokenHash(tr.holder.token)
	}
	if since, minimum := tr.seenSince(c.now, c.interval); !since.IsZero() && tr.holder == tr.tracked {
		h.Start = since
		h.StartSeen = !minimum && !event.Late()
		h.New = tr.start[pollWithout] != 0 && !tr.beganInGap
	}
	if h.Start.IsZero() || h.Start.After(h.End) {
		h.Start = h.End
	}
	if h.WasShortened(c.group()) {
		h.Ending = holds.Released
	} else if h.Ending == holds.Released {
		h.EndInferred = true
		h.MayBeEvicted = c.evictionsExplainEnd(tr.holder)
		if event.Late() { // the rest of the time would count as held
			h.End = h.Start.Add(max(0, event.Earliest().Sub(h.Start)))
		}
	}
	isFoundByWrite := !h.New && c.beganWithReportedWrite(&h)
	h.New = h.New || isFoundByWrite
	h.Unproven = tr.identity.Is != dialect.Lock || c.isStartAssumed(isFoundByWrite)
	c.reviewHang(&h)
	if tr.identity.Is == dialect.Lock {
		c.endedHold = c.record(c.id.Key, h)
	} else if !c.extract {
		c.Holds.PolledPossible(c.id.Key, h, c.now, c.interval)
	}
}

// isStartAssumed reports whether the start of the hold that has ended rests on taking a value that may repeat for the
// token of one hold.
func (c *Case) isStartAssumed(isFoundByWrite bool) bool {
	tr := c.track
	mayBeSeveral := tr.rewrittenAt != 0 && !dialect.NamesHolder(tr.holder.token)
	return mayBeSeveral || isFoundByWrite && tr.lastRead.Repeats(tr.holder.token)
}

// beganWithReportedWrite reports whether a released hold began with the write by which its key was found. Until the
// first scan is complete nothing shows that a key was absent, and a group that begins to leak by then would never get
// its history. The write may also have renewed an old lease, so the hold must be short and its group must not renew.
func (c *Case) beganWithReportedWrite(h *holds.Hold) bool {
	isShort := h.Ending == holds.Released && h.End.Sub(h.Start) < holds.MinStuck
	if !isShort || !c.ballots[0].FoundByWrite || h.Constant || h.Renewed {
		return false
	}
	g := c.group()
	groupRenews := g != nil && g.Upkeep
	return !groupRenews && c.track.lastRead.Recognised().Habits.Renews == 0
}

func (c *Case) endingOf(event *Event) holds.Ending {
	switch {
	case event.Forgotten(), event.CertainlyEvicted():
		return holds.Lost
	case event.PossiblyEvicted():
		return holds.Unknown
	case event.Kind == Released || c.endOf(c.track.holder, c.track.expiry) == Released:
		return holds.Released
	case c.seenUntilExpiry():
		return holds.Expired
	}
	return holds.Unknown
}

// record adds a hold that has ended to the log, and returns all that the log knows of it.
func (t *History) record(key string, h holds.Hold) holds.Hold {
	if t.extract {
		return h
	}
	if t.ended == nil {
		t.ended = make(map[string]Endings)
	}
	label := dialect.LabelOf(key)
	t.ended[label] = t.ended[label].PlusOne(h.Ending)
	return t.Holds.Polled(key, h, t.now, t.interval)
}

// Unread counts a hold that was dropped after its expiry without being read again.
func (t *History) Unread(l *Lock, now time.Time) {
	t.Forget(l.ID.Key)
	if l.IsCertain() {
		t.record(l.ID.Key, holds.Hold{Start: cmp.Or(l.HeldSince, now), End: now, Ending: holds.Unknown, TTL: l.FullTTL})
	}
}

// group returns the statistics of the lock's group before this step, or nil.
func (c *Case) group() *Group {
	if !c.grouped.Known {
		c.grouped.Value = c.groups.Of(c.id.Key)
		c.grouped.Known = true
	}
	return c.grouped.Value
}

// comparison describes an expired hold in terms of its group, which includes it. It is "" for the group's first hold.
func comparison(g *Group, ttl time.Duration) string {
	if g == nil || g.Holds() < 2 {
		return ""
	}
	times := "observed TTL " + timetext.Rounded(max(g.TTL, ttl.Round(time.Second)))
	if g.P50 > 0 {
		times = "p50 " + timetext.Rounded(g.P50) + ", " + times
	}
	return fmt.Sprintf("%d of %d holds expired; %s", g.Expired, g.Holds(), times)
}

// usuallyExpires reports whether a lock that is old or has a long TTL is a typical key of a group that
// expires by design.
func (c *Case) usuallyExpires() bool {
	l := c.lock
	couldAlarm := l.FullTTL >= holds.LongTTL || c.age() >= c.StuckAfter
	runsOut := c.held() && !l.Expiry.Never && l.Renewals == 0
	if !couldAlarm || !runsOut || c.track.lastRead == nil || l.Stated != nil {
		return false
	}
	g := c.group()
	return g != nil && l.FullTTL <= 2*g.TTL && g.ExpiresByDesign(c.tried())
}

func (c *Case) usuallyExpiresText() string {
	g := c.group()
	return fmt.Sprintf("Keys like this expire by design: %d of %d holds in %s expired.", g.Expired, g.Holds(), g.Pattern)
}

// renewsLikeALeader reports whether an old lock is renewed on time, and is not overdue.
// A hung holder with a watchdog differs from a leader only in that.
func (c *Case) renewsLikeALeader() bool {
	l := c.lock
	s := &c.stuck
	oldAndRenewed := l.Has(Stuck) && !s.Shared && s.Renewing()
	return oldAndRenewed && !s.Overdue && !l.queuesJobs()
}
