package whycmd

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
	"dlock/ui/internal/who"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
	"dlock/ui/words"
)

// subject is one lock of a survey, with what its answer is written from.
type subject struct {
	*survey
	voice  words.Voice
	lock   *inspect.Lock
	status inspect.Status
	traced who.Lock // zero but for its holds if no sample has shown it
	group  *inspect.Group
	key    text.Safe
	// options are those that a command needs to reach the same servers.
	options []string
}

func (s *survey) subject(l *inspect.Lock, voice words.Voice, options []string) subject {
	traced, _ := s.report.Lock(l.ID.Key)
	return subject{s, voice, l, l.Status(), traced, s.Groups.Of(l.ID.Key), voice.Key(l.ID.Key), options}
}

// verdict is the answer in one sentence, or two if it names who is affected.
func (c subject) verdict() text.Safe {
	if !c.isProblem(c.lock) {
		return c.key + " " + c.healthy() + "."
	}
	l := c.lock
	switch name := c.status.Name; {
	case !c.status.Problem():
		return c.key + " has a bug: " + words.Prose(evidence.KindOf(harmfulBug(l).ID).Help) + "."
	case name == inspect.StatusSplit:
		return c.key + " is split: " + words.Plural(len(l.Owners), "holder", "holders") + " may be running, and none has a quorum."
	case name == inspect.StatusDeadlock:
		return c.key + " is probably in a deadlock."
	case name == inspect.StatusConvoy:
		return c.key + " has a convoy: clients wait far longer than they hold it."
	case name == inspect.StatusLeak:
		return words.Prose(c.groupOf(l)) + " is leaking: its locks are acquired and not released."
	case name == inspect.StatusTwoHolders:
		return c.key + when(c.status.Unconfirmed, " may have") + when(!c.status.Unconfirmed, " has") + " had two holders at once."
	case name == inspect.StatusLost:
		return c.key + " was " + when(c.status.Unconfirmed, "possibly ") + "lost while it was held."
	case name == inspect.StatusPartial && l.OnRedis():
		return c.key + " is on too few nodes for a quorum."
	case !c.isStuck():
		return c.key + " is " + words.StatusWord(c.status) + ": " + words.StatusMeaning(name) + "."
	}
	return words.Join(" ", c.key+" "+c.howStuck()+".", c.harm())
}

// isStuck reports whether the lock's problem is one hold that does not end.
func (c subject) isStuck() bool {
	name := c.status.Name
	return c.lock.State == inspect.Held && (name == inspect.StatusBlocking || name == inspect.StatusOverdue || name == inspect.StatusNoExpiry)
}

func (c subject) howStuck() text.Safe {
	switch l := c.lock; {
	case !l.OnRedis() && c.holderIsIdle():
		return "is stuck behind an idle holder"
	case !l.OnRedis():
		return "is stuck"
	case c.finding(evidence.FindingForeignRenewal) != nil:
		return "is probably abandoned, and its waiters keep renewing it"
	case c.holderIsAlive():
		return "is held for too long by a holder that is still running"
	case l.Expiry.Never && c.status.Name == inspect.StatusNoExpiry && !l.Overdue():
		return "has no TTL, so it stays until it is deleted"
	case l.Expiry.Never:
		return "has no TTL, and is probably abandoned"
	case c.mayBeMeantToExpire():
		return "may be abandoned"
	}
	return "is probably abandoned"
}

// mayBeMeantToExpire reports whether no release shows that the lock is one, and not a marker such as a daily key.
func (c subject) mayBeMeantToExpire() bool {
	neverReleased := c.group == nil || c.group.Released == 0
	return c.lock.OnRedis() && !c.lock.Expiry.Never && c.lock.Renewals == 0 && neverReleased
}

// harm says whom the lock keeps waiting, or is "".
func (c subject) harm() text.Safe {
	refused, _ := c.refused()
	switch n := c.waiters(); {
	case n > 0:
		return "It blocks " + words.Plural(n, "client", "clients") + "."
	case refused > 0:
		return "It has refused " + words.Plural(refused, "attempt", "attempts") + "."
	case c.lock.LikelyAwaited():
		return "Clients are likely waiting."
	}
	return ""
}

func (c subject) waiters() int {
	certain, _ := c.traced.Waiting()
	return max(c.lock.Waiters.Value, certain)
}

func (c subject) isAwaited() bool { return c.harm() != "" }

// healthy is the verdict on a lock without a problem. It follows the key.
func (c subject) healthy() text.Safe {
	l, released := c.lock, endings(c.traced.Holds, trace.Released)
	switch {
	case !c.exists(l):
		return "does not exist, and no client was seen to use it"
	case l.Companion != nil || !l.Sure() && l.State != inspect.Expired:
		return "does not look like a lock, by its value and TTL"
	case l.Muted:
		return "is muted, so its unconfirmed alarms are not shown"
	case c.waitsFor(l.ID.Key) != "":
		return "is held by a client that waits for another lock"
	case l.Hot() && !c.report.Sampled():
		return "changes hands quickly; only a trace could show how long clients wait"
	case released > 0 && l.State == inspect.Expired:
		return "is free now, and looks healthy: clients acquire and release it"
	case released > 0:
		return "looks healthy: clients acquire and release it"
	case l.State == inspect.Expired:
		return "is free now, and clients are using it"
	case l.Kind == dialect.Election:
		return "looks healthy: a leader"
	case c.isRenewed():
		return "looks healthy: " + c.renewedBy() + ", " + c.renewal()
	case l.UsuallyExpires() || endings(c.traced.Holds, trace.Expired) > 0:
		return "expires without a release, as a key does that is meant to"
	case c.isAwaited():
		return "is held and clients want it, but it is too early to call it stuck"
	case !l.OnRedis():
		return "is held, and no client waits for it"
	}
	return "is held, and no client was seen to wait for it"
}

func (c subject) isRenewed() bool { return c.lock.Sign(c.At).Alive() }

// renewedBy calls a holder a leader only if it has had the lock all the time, and its group does not usually release.
func (c subject) renewedBy() text.Safe {
	if _, releases := inspect.UsualHold(c.group, c.At); c.lock.HeldIsMinimum && !releases {
		return "a leader or a long job"
	}
	return "a running job"
}

// holderIsAlive reports whether the holder has sent a command during the survey, and is still connected.
func (c subject) holderIsAlive() bool {
	connected := slices.ContainsFunc(c.traced.Holders, func(h who.Holder) bool { return h.Connection == who.Open })
	renews := c.isRenewed() && c.finding(evidence.FindingForeignRenewal) == nil
	return renews || connected || c.waitsFor(c.lock.ID.Key) != ""
}

// holderIsIdle reports whether a store has found the holder's session to do nothing.
func (c subject) holderIsIdle() bool {
	return slices.ContainsFunc(c.lock.Findings, func(f inspect.Finding) bool { return evidence.KindOf(f.ID).Is(evidence.IdleHolder) })
}

// finding returns the lock's finding with an ID, or nil.
func (c subject) finding(id string) *inspect.Finding {
	if i := slices.IndexFunc(c.lock.Findings, func(f inspect.Finding) bool { return f.ID == id }); i >= 0 {
		return &c.lock.Findings[i]
	}
	return nil
}

// cause returns the finding behind the lock's problem, or nil.
func (c subject) cause() *inspect.Finding {
	if !c.status.Problem() {
		return harmfulBug(c.lock)
	}
	if f, stuck := c.lock.StuckFinding(); stuck {
		return &f
	}
	if f := c.finding(string(c.status.Name)); f != nil || len(c.lock.Findings) == 0 {
		return f
	}
	return &c.lock.Findings[0]
}

// began is when the hold began, by proof or by its TTL. It is zero if there is only a lower bound of the age.
func (c subject) began() time.Time {
	age := wording.AgeOf(c.lock, c.At)
	if age.Exact() {
		return age.Latest
	}
	return age.Estimated
}

func when(condition bool, s text.Safe) text.Safe {
	if condition {
		return s
	}
	return ""
}
