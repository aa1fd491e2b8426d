package judge

import (
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// This file applies statements to a saved snapshot, whose locks were classified without them.

// Restatement changes the verdicts of one saved snapshot. Its locks may come a few at a time.
type Restatement struct {
	added, all Statements
	saved      Snapshot
	leaders    *LeaderCheck
}

// NewRestatement adds statements to those of a saved snapshot, which needs no locks. They win over its own.
func NewRestatement(added Statements, saved Snapshot) *Restatement {
	r := &Restatement{added: added, all: added.With(saved.Statements), saved: saved}
	r.leaders = NewLeaderCheck(added, []string{"*"}, func() []Leadership { return saved.Leaders })
	return r
}

// Locks returns the locks with their new verdicts, and counts the leaders among them.
func (r *Restatement) Locks(saved []*Lock) []*Lock {
	locks := make([]*Lock, len(saved))
	for i, l := range saved {
		locks[i] = r.lock(l)
		r.leaders.count(locks[i])
	}
	return locks
}

// Finish sets the statements and the leaders of the result, after all of its locks.
func (r *Restatement) Finish(s *Snapshot) {
	s.Statements = r.all
	s.Leaders = slices.DeleteFunc(slices.Clone(r.saved.Leaders), func(was Leadership) bool {
		isReplaced := func(added Statement) bool {
			return added.Glob == was.Glob && added.IsLeader() && added.Leaders.Value != was.Stated
		}
		return slices.ContainsFunc(r.added, isReplaced)
	})

	for i := range r.leaders.followed {
		f := &r.leaders.followed[i]
		hasGlob := func(l Leadership) bool { return l.Glob == f.shown.Glob }
		if slices.ContainsFunc(s.Leaders, hasGlob) {
			continue
		}
		f.update(&r.saved)
		f.recall(r.saved.Leaders)
		hasAllKeys := f.statement.IsCoveredBy(r.saved.Scan.Match) || slices.ContainsFunc(r.saved.Leaders, hasGlob)
		if f.shown.IsMissing() && !hasAllKeys {
			f.shown = Leadership{Glob: f.shown.Glob, Stated: f.shown.Stated, Leading: f.shown.Leading, Unread: true}
		}
		s.Leaders = append(s.Leaders, f.shown)
	}
}

// lock returns the lock itself if no added statement bears on it.
func (r *Restatement) lock(saved *Lock) *Lock {
	key := saved.ID.Key
	isStated := r.added.Of(key) != nil
	leavesLeak := slices.ContainsFunc(saved.Findings, isOfLeak) && r.dividesGroup(key)
	if !isStated && !leavesLeak {
		return saved
	}

	l := new(*saved)
	if leavesLeak {
		l.Findings = slices.DeleteFunc(slices.Clone(l.Findings), isOfLeak)
	}
	if !isStated {
		return l
	}
	l.Stated = r.all.Of(key)
	l.lapsed = slices.ContainsFunc(r.saved.Leaders, func(was Leadership) bool {
		return slices.ContainsFunc(was.Lapsed, func(one LapsedLeader) bool { return one.Key == key })
	})
	if l.State == Held && statedFacts(l.Stated) != statedFacts(saved.Stated) {
		l.judgeAgain(saved, r.saved.Groups.Of(key), r.saved.At)
	}
	return l
}

func isOfLeak(f Finding) bool {
	return f.ID == evidence.FindingLeak || f.ID == evidence.FindingLeaked
}

// dividesGroup reports whether an added statement may be about some locks of a key's group. One lock has the alarm for a
// whole leak, and may be within its new limit. So each of them gets its own verdict back.
func (r *Restatement) dividesGroup(key string) bool {
	prefix, _, _ := strings.Cut(dialect.GroupOf(key), "*")
	return slices.ContainsFunc(r.added, func(s Statement) bool { return s.Matches(key) || strings.HasPrefix(s.Glob, prefix) })
}

// isFromLength reports whether a finding compares the length of a hold with a guess or a limit.
func isFromLength(f Finding) bool {
	switch f.ID {
	case evidence.FindingOverdue, evidence.FindingUnrenewed, evidence.FindingStuck,
		evidence.FindingHeldLong, evidence.FindingRenewedForever:
		return true
	}
	return false
}

// judgeAgain replaces what follows from the length of the hold in a copy of a saved lock, which has its new statement.
func (l *Lock) judgeAgain(saved *Lock, g *Group, now time.Time) {
	s := stuckCase{Running: l.running(l.Demand(), now), group: g, now: now}
	s.Verdict = holds.Judge(g, s.Running, now)
	l.lapsed = l.lapsed || s.Lapsed
	limit, isLimited := l.Stated.Limit()
	// The file lacks the evidence behind an estimate, so that counts only where its writer relied on it.
	isEstimatedOlder := saved.Overdue() && !l.EstimatedSince.IsZero() && now.Sub(l.EstimatedSince) >= limit
	if isLimited && isEstimatedOlder && !s.Overdue {
		s.Overdue = true
		s.Since = l.EstimatedSince
	}

	l.Flags = slices.DeleteFunc(slices.Clone(l.Flags), func(f Flag) bool { return f == Stuck })
	l.flagStated(s.Verdict)
	l.Findings = slices.DeleteFunc(slices.Clone(l.Findings), func(f Finding) bool {
		return isFromLength(f) || f.ID == evidence.FindingBlocking && !l.Blocking()
	})
	if s.Overdue {
		overdue := Finding{ID: evidence.FindingOverdue, Severity: Medium, Text: s.overdueText(), Advice: s.overdueAdvice()}
		if !l.OnRedis() {
			overdue.Advice = stopHolder
		}
		l.add(overdue)
	}
	l.restateNoTTL(now)
	l.raiseBlocking()
	if l.Muted {
		*l = *l.Mute()
	}
}

// restateNoTTL follows [Case.youngWithoutTTL]: a stated job needs no TTL until it has passed its limit.
func (l *Lock) restateNoTTL(now time.Time) {
	at := slices.IndexFunc(l.Findings, func(f Finding) bool { return f.ID == evidence.FindingNoExpiry })
	lostItsTTL := l.FullTTL > 0 || l.isOwn()
	if at < 0 || !l.OnRedis() || !l.Stated.IsJob() || lostItsTTL {
		return
	}
	f := &l.Findings[at]
	switch {
	case !l.Overdue():
		*f = Finding{ID: f.ID, Severity: Low, Text: l.youngWithoutTTLText(now), Advice: youngWithoutTTLAdvice}
	case f.Severity == Low:
		*f = Finding{ID: f.ID, Severity: High, Text: neverExpires, Advice: unrenewedAdvice}
	}
	slices.SortStableFunc(l.Findings, bySeverity)
}
