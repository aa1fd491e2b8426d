package judge

import (
	"cmp"
	"fmt"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/trace"
)

// This file gathers the evidence about a running hold for the rules of package holds, and words their verdict.

// stuckCase is a running hold with its verdict.
type stuckCase struct {
	holds.Running
	holds.Verdict
	group *Group // may be nil
	waits holds.Contention
	now   time.Time
}

// running is the evidence that a lock's own fields have of its hold.
func (l *Lock) running(now time.Time) holds.Running {
	r := holds.Running{
		Hold: holds.Hold{
			Start: l.HeldSince, StartSeen: !l.HeldSince.IsZero() && !l.HeldIsMinimum,
			TTL: l.longestTTL(now), Expiry: l.Expiry.At, NoTTL: l.Expiry.Never, Renewed: l.Renewals > 0,
			Enqueued: l.Habits.Enqueued, Lingers: l.Habits.Lingers,
		},
		SinceRenewal: l.timeWithoutRenewal(now), RenewalPeriod: l.renews(), Renewing: l.Sign(now) == SignRenewed,
		ByDesign: l.UsuallyExpires(),
	}
	if r.NoTTL && !r.Start.IsZero() {
		r.SinceRenewal = now.Sub(r.Start)
	}
	// One new TTL of a value that is not unique may have been the acquisition itself.
	if r.RenewalPeriod == 0 && (l.Library == dialect.Dlock || l.Renewals > 0 && !l.hasConstantValue()) {
		r.RenewalPeriod = r.TTL / 3
	}
	return r
}

func (l *Lock) hasConstantValue() bool {
	for i := range l.Copies {
		if c := &l.Copies[i]; c.Answer == AnswerHeld && c.read.Repeats(c.Token) {
			return true
		}
	}
	return false
}

// hasOneHolder reports whether the rules for a running hold apply.
func (l *Lock) hasOneHolder() bool { return l.OnRedis() && l.Sure() && len(l.Holders()) == 1 }

// fillTraced adds what a trace has seen of the present hold. The flags depend on it.
func (c *Case) fillTraced() {
	c.stuck = stuckCase{now: c.now}
	if c.Store != dialect.Redis {
		return
	}
	traced, found, waits := c.Holds.Traced(c.id.Key)
	if found && c.isPresentHold(&traced) {
		c.stuck.Hold, c.lock.Refused = traced, traced.Refused.Count
	} else {
		waits.WaitsFor, waits.Deadlocked = "", false
	}
	c.stuck.waits = waits
}

// isPresentHold reports whether a traced hold is the one that was polled. The trace may have ended long ago.
func (c *Case) isPresentHold(h *holds.Hold) bool {
	tr, l := c.track, c.lock
	if l.State != Held || tr.subject.tokenUnknown || h.TokenHash != trace.TokenHash(tr.subject.token) {
		return false
	}
	if !tr.lastRead.Repeats(tr.subject.token) {
		return true
	}
	began := tr.absentAt.Time()
	if tr.reset {
		began = tr.firstSeen.Time().Add(-2 * c.interval)
	}
	return h.Start.After(began) || h.Refused.Last.After(began)
}

// tried reports whether clients keep trying to acquire the lock, or probably do.
func (c *Case) tried() bool {
	r := holds.Running{Hold: c.stuck.Hold, Awaited: c.awaited()}
	return r.Tried()
}

// judgeRunning decides whether the present hold is stuck. It needs the lock's flags.
func (c *Case) judgeRunning() {
	l, s := c.lock, &c.stuck
	if !l.hasOneHolder() {
		return
	}
	r := l.running(c.now)
	r.Refused, r.Connection, r.NotBefore = s.Refused, s.Connection, c.track.absentAt.Time()
	r.Renewed = r.Renewed || s.Renewed
	r.Awaited, r.ByDesign = c.awaited(), c.usuallyExpires()
	r.Alarmed = c.alarmOfHold() != nil
	s.group = c.group()
	s.Running, s.Verdict = r, holds.Judge(s.group, r, c.now)
	l.EstimatedSince, l.hasHistory = s.Since, holds.HasHistory(s.group)
}

func (s *stuckCase) convoy() bool { return s.waits.Current(s.now) && s.waits.Convoy() }

// age is for how long the lock has been held, as a phrase.
func (s *stuckCase) age() string {
	if !s.Since.IsZero() {
		return "about " + human(s.now.Sub(s.Since).Round(time.Second)) + " (from its TTL)"
	}
	age := human(s.now.Sub(s.Start).Truncate(time.Second))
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

// usualText compares with the group's released holds.
func (s *stuckCase) usualText() string {
	g := s.group
	if longest := holds.Longest(g, s.now); longest > 0 {
		return fmt.Sprintf("the longest of %d released holds in %s lasted %s", g.Released, clip(g.Pattern), human(longest))
	}
	return fmt.Sprintf("%d holds in %s were released within a refresh", g.Released, clip(g.Pattern))
}

func (s *stuckCase) overdueText() string {
	how := "with no renewal seen"
	switch {
	case s.Renewing:
		how = "and still renewed"
	case s.Renewed:
		how = "and its renewals have stopped"
	case s.NoTTL:
		how = "without a TTL"
	}
	why := s.usualText()
	if s.ByConnection {
		why = "the connection that acquired it has closed, and holders in " + clip(s.group.Pattern) + " keep theirs open until they release"
	}
	return fmt.Sprintf("Held for %s %s; %s.%s", s.age(), how, why, s.refusedText())
}

func (s *stuckCase) overdueAdvice() string {
	if s.Renewing {
		return seeProgress
	}
	return unrenewedAdvice
}

func (s *stuckCase) unrenewedText() string {
	if s.Since.IsZero() {
		return unrenewedText + s.refusedText()
	}
	return "Clients appear to be waiting, and it has not been renewed for " + s.age() +
		": the holder is dead or still working, or the key is meant to expire." + s.refusedText()
}

func (s *stuckCase) convoyText() string {
	w := s.waits
	waits := fmt.Sprintf("The p50 wait is %s and the p50 hold %s", human(w.Wait), human(w.Hold))
	if w.LongWait > w.Wait {
		waits = fmt.Sprintf("%d have waited for %s or more without getting it, and the p50 hold is %s", holds.MinConvoy, human(w.LongWait), human(w.Hold))
	}
	return fmt.Sprintf("At least %d clients are waiting. %s; the lock serves %.1f clients a second.", w.Waiters, waits, w.Rate)
}

const convoyAdvice = "Clients arrive faster than one lock can serve them, so a release does not help. " +
	"Shorten the work under the lock, split the lock by key, or admit fewer clients."

func (s *stuckCase) convoyFinding() Finding {
	return Finding{ID: evidence.FindingConvoy, Severity: Medium, Text: s.convoyText(), Advice: convoyAdvice}
}

// StuckInCapture judges the running holds of a log that only a trace has written, as of a time. It returns
// the locks that have a [Lock.StuckFinding].
func StuckInCapture(log *HoldLog, now time.Time) (stuck []*Lock) {
	t := NewHistory(Rules{Holds: log})
	t.Begin(now, 0)
	var all []*Lock
	for _, key := range log.Keys() {
		h, found, waits := log.Traced(key)
		s := stuckCase{group: t.groups.Of(key), waits: waits, now: now}
		l := &Lock{ID: ID{Key: key}, State: Held, Refused: h.Refused.Count}
		if found {
			lastWrite := cmp.Or(h.Start, now)
			if !h.Expiry.IsZero() && h.TTL > 0 {
				lastWrite = h.Expiry.Add(-h.TTL)
			}
			s.Running = holds.Running{Hold: h, SinceRenewal: now.Sub(lastWrite), Renewing: h.Renewed && h.Expiry.After(now)}
			s.ByDesign = holds.ExpiresByDesign(s.group, s.Tried())
			if h.Renewed {
				s.RenewalPeriod = h.TTL / 3
			}
			s.Verdict = holds.Judge(s.group, s.Running, now)
		}
		if s.Overdue {
			l.Findings = append(l.Findings, Finding{ID: evidence.FindingOverdue, Severity: Medium, Text: s.overdueText(), Advice: s.overdueAdvice()})
		}
		if s.Unrenewed {
			l.Findings = append(l.Findings, Finding{ID: evidence.FindingUnrenewed, Severity: Medium, Text: s.unrenewedText(), Advice: unrenewedAdvice})
		}
		if s.convoy() {
			l.Findings = append(l.Findings, s.convoyFinding())
		}
		t.noteAlarm(l, &s, holdID{}, Event{})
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
