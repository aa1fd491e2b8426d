package judge

import (
	"fmt"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// This file adds finished holds to their group's statistics, and compares a hold with them. An alarm needs
// evidence that no common, healthy use of keys produces. The findings "renewing" and "usually-expires" explain
// why a lock has no alarm. Recordings and saved documents keep them, so the status follows from them.

// UsuallyExpires reports whether the lock is old or has a long TTL, and its group expires by design.
func (l *Lock) UsuallyExpires() bool { return l.hasFinding(evidence.FindingUsuallyExpires) }

// Renewing reports whether the lock is held longer than StuckAfter but is renewed on time, like a leader's.
func (l *Lock) Renewing() bool { return l.hasFinding(evidence.FindingRenewing) }

// trackEnding counts the holds that the events of this step have ended.
func (c *Case) trackEnding(events []Event) {
	tr := c.track
	if !tr.holder.held || tr.identity.Is != dialect.Lock || c.steps == 0 || c.isRowLock() {
		return
	}
	if h, settled := c.verdict.holder(); tr.turnover.hot() && settled && h != tr.holder {
		c.countEnding(&Event{}) // a hot lock has no event for each hold
		return
	}
	for i := range events {
		if e := &events[i]; (e.Kind == Released || e.Kind == Ended || e.Kind == HandedOver) && !e.EndsSplit() {
			c.countEnding(e)
		}
	}
}

func (c *Case) countEnding(event *Event) {
	tr := c.track
	e := ending{ttl: tr.fullTTL}
	switch {
	case event.Forgotten(), event.SurelyEvicted():
		e.Lost++
	case event.PossiblyEvicted():
		e.Unknown++
	case event.Kind == Released || c.endOf(tr.holder, tr.expiry) == Released:
		e.Released++
	case c.seenUntilExpiry():
		e.Expired++
	default:
		e.Unknown++
	}
	if since, minimum := tr.seenSince(c.now, c.interval); !since.IsZero() && !minimum && tr.holder == tr.subject && !event.Late() {
		e.held = max(0, c.untilExpiry(tr.expiry).Sub(since))
	}
	c.groups.add(c.id.Key, e, c.now, c.interval)
}

// Unread counts a hold that was dropped after its expiry without being read again.
func (t *History) Unread(l *Lock, now time.Time) {
	if l.Sure() {
		t.groups.add(l.ID.Key, ending{Endings: Endings{Unknown: 1}, ttl: l.FullTTL}, now, t.interval)
	}
}

// group returns the statistics of the lock's group before this step, or nil.
func (c *Case) group() *Group {
	if !c.grouped.Known {
		c.grouped.Value, c.grouped.Known = c.groups.groups.Of(c.id.Key), true
	}
	return c.grouped.Value
}

// expiryIsSuspect reports whether the hold that has just expired was meant to be released. Unique tokens
// and renewals by a named holder have no other purpose. Any other key may be a cache or cron key, so its
// group decides.
func (c *Case) expiryIsSuspect() bool {
	tr, g := c.track, c.group()
	period := tr.renewalTimer.period()
	hadWatchdog := period > 0 && period < tr.fullTTL*2/3 && dialect.NamesHolder(tr.holder.token)
	if !tr.lastRead.Repeats(tr.holder.token) || hadWatchdog {
		return true
	}
	// Releases come sooner than expiries, so every group seems to release at first.
	const minTTLsWatched = 3
	return g.usuallyReleased() && c.groups.watched(g, c.now) > minTTLsWatched*tr.fullTTL && !g.endsAtRandom(tr.fullTTL)
}

// comparison describes the expired hold in terms of its group, or is "" for the group's first hold.
func (c *Case) comparison() string {
	g := c.group()
	if g == nil {
		return ""
	}
	times := "observed TTL " + human(max(g.TTL, c.track.fullTTL.Round(time.Second)))
	if g.P50 > 0 {
		times = "p50 " + human(g.P50) + ", " + times
	}
	return fmt.Sprintf("%d of %d holds expired; %s", g.Expired+1, g.Holds()+1, times)
}

// usuallyExpires reports whether a lock that is old or has a long TTL is a typical key of a group that
// expires by design.
func (c *Case) usuallyExpires() bool {
	l := c.lock
	couldAlarm := l.FullTTL >= 2*unrenewedAfter || c.age() >= c.StuckAfter
	if !couldAlarm || !c.held() || l.Expiry.Never || l.Renewals > 0 || c.track.lastRead == nil {
		return false
	}
	g := c.group()
	return g != nil && l.FullTTL <= 2*g.TTL && g.usuallyExpires(!c.track.lastRead.Repeats(c.track.subject.token))
}

func (c *Case) usuallyExpiresText() string {
	g := c.group()
	return fmt.Sprintf("Keys like this expire by design: %d of %d holds in %s expired.", g.Expired, g.Holds(), g.Pattern)
}

// renewsLikeALeader reports whether an old lock is renewed on time, and its group's holds are not
// usually far shorter. A hung holder with a watchdog differs from a leader only in that.
func (c *Case) renewsLikeALeader() bool {
	return c.lock.OnRedis() && c.lock.Has(Stuck) && c.lock.Sign(c.now) == SignRenewed && !c.farLongerThanUsual()
}

func (c *Case) farLongerThanUsual() bool {
	g := c.group()
	return g.usuallyReleased() && c.age() > farLonger*max(g.P50, c.interval)
}

// blocks is [Lock.blocks] before the lock has its findings.
func (c *Case) blocks() bool { return c.lock.Blocking() && !c.renewsLikeALeader() }

// blocks is [Lock.Blocking], except for a leader with a standby.
func (l *Lock) blocks() bool { return l.Blocking() && !l.Renewing() }
