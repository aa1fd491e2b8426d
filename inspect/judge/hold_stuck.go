package judge

import (
	"cmp"
	"fmt"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/internal/timetext"
	"dlock/inspect/trace"
)

// This file gathers the evidence about a running hold for the rules of package holds, and words their verdict.

// stuckCase is a running hold with its verdict.
type stuckCase struct {
	holds.Running
	holds.Verdict
	group    *Group // may be nil
	waits    holds.Contention
	evidence alarmEvidence
	now      time.Time
}

// hasOneHolder reports whether the rules for a running hold apply.
func (l *Lock) hasOneHolder() bool { return l.OnRedis() && l.IsCertain() && len(l.Holders()) == 1 }

// fillTraced adds what a trace has seen of the present hold, and what still counts for its alarm. The flags depend on it.
func (c *Case) fillTraced() {
	c.stuck = stuckCase{now: c.now}
	if c.Store == dialect.Redis {
		c.fillObserved()
	}
	c.weighEvidence()
}

func (c *Case) fillObserved() {
	l := c.lock
	traced, found, waits := c.Holds.Traced(c.id.Key)
	if !found || !c.isPresentHold(&traced) {
		traced = holds.Hold{}
		waits.WaitsFor = ""
		waits.Deadlocked = false
	}
	l.Refused = traced.Refused.Count
	l.RefusedAtOnce = traced.Refused.AtOnce()
	c.stuck.waits = waits
	o := observed{traced: traced, waits: waits}
	if l.State == Held && !l.startSeen() {
		o.notBefore = c.lastAbsence()
		o.tracedStart = c.tracedStart(&traced)
	} else if l.State == Held && l.Expiry.Never { // for [Lock.YoungSince]
		o.notBefore = c.lastAbsence()
	}
	if l.ageAssumed() {
		o.seenSince, _ = c.track.seenSince(c.now, c.interval)
	}
	if o != (observed{}) {
		l.observed = new(o)
	}
}

// tracedStart is a time at which the present hold had not begun according to a trace, or zero. A trace
// may take a failed attempt for an acquisition, which the age of a random token refutes.
func (c *Case) tracedStart(present *holds.Hold) (at time.Time) {
	token := c.track.tracked.token
	since := c.lock.HeldSince
	if present.StartSeen {
		at = present.Start
	} else if present.Start.IsZero() {
		at = c.Holds.NotBefore(c.id.Key, func() string { return trace.TokenHash(token) })
	}
	if !since.IsZero() && at.Sub(since) > holds.PollDelay && c.track.lastRead.LooksRandom(token) {
		return time.Time{}
	}
	return at
}

// isPresentHold reports whether a traced hold is the one that was polled. The trace may have ended long ago.
func (c *Case) isPresentHold(h *holds.Hold) bool {
	tr := c.track
	l := c.lock
	if l.State != Held || tr.tracked.tokenUnknown || h.TokenHash != trace.TokenHash(tr.tracked.token) {
		return false
	}
	if tr.lastRead.LooksRandom(tr.tracked.token) {
		return true
	}
	began := tr.start[pollWithout].Time()
	if tr.reset {
		began = tr.firstSeen().Time().Add(-2 * c.interval)
	}
	return h.Start.After(began) || h.Refused.Last.After(began)
}

// demand is [Lock.Demand] before the lock has its findings.
func (c *Case) demand() holds.Demand {
	d := c.lock.Demand()
	d.Polled = c.polled()
	d.Recent = c.stuck.evidence.hadWaiters()
	return d
}

// tried reports whether clients keep trying to acquire the lock, or probably do.
func (c *Case) tried() bool { return c.lock.running(c.demand(), c.now).Demand.Persistent(c.now) }

// classifyRunning decides whether the present hold is stuck. It needs the lock's flags.
func (c *Case) classifyRunning() {
	l := c.lock
	s := &c.stuck
	if l.State != Held {
		return
	}
	l.awaitsAge = c.AwaitAge
	lapsedSince := c.reportedLapse()
	l.lapsed = !lapsedSince.IsZero()
	s.Running = l.running(c.demand(), c.now)
	s.ByDesign = c.usuallyExpires()
	s.Alarmed = s.evidence.alarmed
	if l.hasOneHolder() {
		s.group = c.group()
	}
	s.Verdict = holds.Judge(s.group, s.Running, c.now)
	l.isOverdueByIdleTime = l.verdictByIdleTime(s.group, c.now).Overdue
	l.flagStated(s.Verdict)
	if l.lapsed {
		s.RecallLapse(&s.Verdict, lapsedSince, c.now)
	}
	l.lapsed = s.Lapsed
	if l.hasOneHolder() {
		l.EstimatedSince = cmp.Or(l.EstimatedSince, s.Since)
		l.hasHistory = s.group.HasHistory()
	}
	c.track.isYoungConstant = c.youngWithoutTTL() && l.hasConstantValue()
}

// youngUntil is until when a hold that was acquired without a TTL is no problem, or zero.
func (c *Case) youngUntil() time.Time {
	l := c.lock
	s := &c.stuck
	lostItsTTL := l.FullTTL > 0 || l.isOwn()
	if !l.Expiry.Never || !c.held() || lostItsTTL {
		return time.Time{}
	}
	if l.Stated.IsJob() {
		return c.allowedUntil()
	}
	start := l.earliestStart(c.now)
	if c.track.beganInGap && !start.IsZero() { // otherwise the whole gap would count as its age
		start = cmp.Or(l.HeldSince, c.now)
	}
	until := cmp.Or(s.YoungUntil(c.group(), start, c.StuckAfter, c.now), l.ageAwaitedUntil(c.now))
	if until.IsZero() {
		return until
	}
	return until.Add(-c.track.seenBeforeGaps)
}

// ageAwaitedUntil is until when [Rules.AwaitAge] applies to a hold whose age has no upper bound, or zero.
func (l *Lock) ageAwaitedUntil(now time.Time) time.Time {
	if !l.awaitsAge || !l.OnRedis() || !l.earliestStart(now).IsZero() {
		return time.Time{}
	}
	return cmp.Or(l.HeldSince, now).Add(holds.LongWait)
}

// youngWithoutTTLText does not call a hold recent whose age is only awaited.
func (l *Lock) youngWithoutTTLText(now time.Time) string {
	const risk = "If its holder dies, it stays until it is deleted."
	if l.Stated.IsJob() {
		return "It has no TTL, and is not known to have passed a stated limit. " + risk
	}
	if l.earliestStart(now).IsZero() {
		return "It has no TTL, and was found only seconds ago. " + risk
	}
	return "It was acquired recently, without a TTL. " + risk
}

func (c *Case) youngWithoutTTL() bool {
	return c.now.Before(c.youngUntil()) && !c.stuck.Stuck() && !c.lock.Has(Stuck)
}

func (s *stuckCase) convoy() bool { return s.evidence.convoy.counts() }

// age is for how long the lock has been held, as a phrase.
func (s *stuckCase) age() string {
	if !s.Since.IsZero() {
		return "about " + timetext.Rounded(s.now.Sub(s.Since).Round(time.Second)) + " (from its TTL)"
	}
	age := timetext.Rounded(s.now.Sub(s.Start).Truncate(time.Second))
	if !s.StartSeen {
		return "at least " + age
	}
	return age
}

func (s *stuckCase) refusedText() string {
	if n := s.Refused.Count; n > 0 {
		return fmt.Sprintf(" %d %s refused.", n, plural(n, "attempt was", "attempts were"))
	}
	return ""
}

// usualText compares with the stated limit, or else with the group's released holds.
func (s *stuckCase) usualText() string {
	if s.Stated.Applies() {
		return limitText(s.Stated.Limit)
	}
	g := s.group
	if longest := g.FadedLongest(s.now); longest > 0 {
		return fmt.Sprintf("the longest of %d released holds in %s lasted %s",
			g.Released, clip(g.Pattern), timetext.Rounded(longest))
	}
	return fmt.Sprintf("%d holds in %s were released within a refresh", g.Released, clip(g.Pattern))
}

func (s *stuckCase) overdueText() string {
	how := " with no renewal seen"
	switch {
	case s.Shared: // only a stated limit applies, and a renewal may be any holder's
		how = ""
	case s.Renewing():
		how = " and still renewed"
	case s.Renewed:
		how = " and its renewals have stopped"
	case s.NoTTL:
		how = " without a TTL"
	}
	why := s.usualText()
	if s.ByConnection {
		why = "the connection that acquired it has closed, and holders in " + clip(s.group.Pattern) + " keep theirs open until they release"
	}
	return fmt.Sprintf("Held for %s%s; %s.%s", s.age(), how, why, s.refusedText())
}

func (s *stuckCase) overdueAdvice() string {
	if s.Renewing() {
		return seeProgress
	}
	return unrenewedAdvice
}

func (s *stuckCase) unrenewedText() string {
	if s.Since.IsZero() {
		return unrenewedText + s.refusedText()
	}
	return "Clients appear to be waiting, and it has not been renewed for " + s.age() +
		". The holder may be dead or still working, or the key may be meant to expire." + s.refusedText()
}

func (s *stuckCase) convoyText() string {
	w := s.evidence.queue
	waits := fmt.Sprintf("The p50 wait is %s and the p50 hold %s", timetext.Rounded(w.Wait), timetext.Rounded(w.Hold))
	if w.LongWait > w.Wait {
		waits = fmt.Sprintf("%d have waited for %s or more without getting it, and the p50 hold is %s",
			holds.MinConvoy, timetext.Rounded(w.LongWait), timetext.Rounded(w.Hold))
	}
	if s.evidence.convoy.isKept() {
		return fmt.Sprintf("At least %d clients were waiting at %s. The latest samples show no convoy.", w.Waiters, clock(w.At, s.now))
	}
	return fmt.Sprintf("At least %d clients are waiting. %s; the lock serves %.1f clients a second.",
		w.Waiters, waits, w.Rate)
}

func (s *stuckCase) convoyAdvice() string {
	if s.evidence.queue.OnlyExpires {
		return "Check first whether the code releases the lock: its recent holds have all expired, so clients wait for the whole TTL."
	}
	return "Clients arrive faster than one lock can serve them, so a release does not help. " +
		"Shorten the work under the lock, split the lock by key, or admit fewer clients."
}

func (s *stuckCase) convoyFinding() Finding {
	return Finding{ID: evidence.FindingConvoy, Severity: Medium, Text: s.convoyText(), Advice: s.convoyAdvice(), At: s.convoyLastSeen()}
}

// convoyLastSeen is zero while the latest sample shows the convoy.
func (s *stuckCase) convoyLastSeen() evidence.Moment {
	if !s.evidence.convoy.isKept() {
		return 0
	}
	return happenedAt(s.evidence.queue.At)
}

// capturedHold is [Lock.running] for a hold that only a trace has seen.
func capturedHold(h holds.Hold, d holds.Demand, now time.Time) holds.Running {
	lastWrite := cmp.Or(h.Start, now)
	if !h.Expiry.IsZero() && h.TTL > 0 {
		lastWrite = h.Expiry.Add(-h.TTL)
	}
	renewals := holds.Renewals{Quiet: now.Sub(lastWrite), TTL: h.TTL, NoTTL: h.NoTTL}
	if h.Renewed {
		renewals.Last = lastWrite
	}
	return holds.Running{Hold: h, Demand: d, Renewals: renewals}
}

// StuckInCapture classifies the running holds of a log that only a trace has written, as of a time. It returns
// the locks that have a [Lock.StuckFinding].
func StuckInCapture(log *HoldLog, now time.Time) (stuck []*Lock) {
	t := NewHistory(Rules{Holds: log})
	t.Begin(now, 0)
	var all []*Lock
	for _, key := range log.Keys() {
		h, found, waits := log.Traced(key)
		s := stuckCase{group: t.groups.Of(key), waits: waits, now: now}
		s.evidence.wait = t.tracedHolderWait(waits)
		s.evidence.convoy = sighting{}.next(waits.Current(now) && waits.Convoy(), now)
		s.evidence.queue = waits
		l := &Lock{ID: ID{Key: key}, State: Held, Refused: h.Refused.Count, RefusedAtOnce: h.Refused.AtOnce()}
		if found {
			s.Running = capturedHold(h, l.Demand(), now)
			s.ByDesign = s.group.ExpiresByDesign(s.Demand.Persistent(now))
			s.Verdict = holds.Judge(s.group, s.Running, now)
		}
		if s.Overdue {
			l.Findings = append(l.Findings, Finding{
				ID:       evidence.FindingOverdue,
				Severity: Medium,
				Text:     s.overdueText(),
				Advice:   s.overdueAdvice(),
			})
		}
		if s.Unrenewed {
			l.Findings = append(l.Findings, Finding{
				ID:       evidence.FindingUnrenewed,
				Severity: Medium,
				Text:     s.unrenewedText(),
				Advice:   unrenewedAdvice,
			})
		}
		if s.convoy() {
			l.Findings = append(l.Findings, s.convoyFinding())
		}
		l.raiseBlocking()
		t.updateAlarm(l, &s, holdID{}, Event{})
		all = append(all, l)
	}
	t.End()
	for _, l := range all {
		if _, is := l.StuckFinding(); is {
			stuck = append(stuck, l)
		}
	}
	return stuck
}
