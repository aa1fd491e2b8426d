package words

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
)

// Words that screens do not show.
//
// Deprecated: Use [StatusWord] and [Briefing.OfAll].
const (
	LikelyBlocking text.Safe = "CONTENDED"
	Retaken        text.Safe = "REACQUIRED"
	Overlap        text.Safe = "AT-RISK"
	Evicted        text.Safe = "MISSING"
	Maybe          text.Safe = "maybe"
	NoTrouble      text.Safe = "NO TROUBLE"
)

// Condition is a word that sums a lock up, with the state or flag that it stands for, if any.
//
// Deprecated: Use [inspect.Status].
type Condition struct {
	Word, Means text.Safe
	Trouble     bool
	State       inspect.State
	Flag        inspect.Flag
}

func conditionOf(name inspect.StatusName, state inspect.State, flag inspect.Flag) Condition {
	s := inspect.Status{Name: name}
	return Condition{StatusWord(s), meanings[name], s.Problem(), state, flag}
}

// Conditions are the ten conditions of the first releases, the worst first.
//
// Deprecated: Use [inspect.Statuses].
var Conditions = [...]Condition{
	conditionOf(inspect.StatusSplit, inspect.Split, ""), conditionOf(inspect.StatusBlocking, "", ""),
	conditionOf(inspect.StatusNoExpiry, "", inspect.NoExpiry), conditionOf(inspect.StatusPartial, inspect.Partial, ""),
	conditionOf(inspect.StatusUnknown, inspect.Unknown, ""), conditionOf(inspect.StatusDegraded, "", inspect.Degraded),
	conditionOf(inspect.StatusExpiring, "", inspect.Expiring), conditionOf(inspect.StatusHeld, inspect.Held, ""),
	{Word: Maybe, Means: meanings[inspect.StatusPerhaps], Flag: inspect.Perhaps},
	conditionOf(inspect.StatusExpired, inspect.Expired, ""),
}

// AllConditions are the sixteen conditions of later releases, the worst first.
//
// Deprecated: Use [inspect.Statuses].
var AllConditions = []Condition{
	Conditions[0], Conditions[1], {Word: LikelyBlocking, Means: "held too long, likely has waiters", Trouble: true},
	{Word: Overlap, Means: "two holders possible after restart", Trouble: true},
	conditionOf(inspect.StatusLost, "", ""),
	Conditions[2], Conditions[3], Conditions[4], Conditions[5],
	{Word: Retaken, Means: meanings[inspect.StatusTwoHolders]},
	Conditions[6], conditionOf(inspect.StatusLongHeld, "", ""), conditionOf(inspect.StatusHot, "", ""),
	Conditions[7], conditionOf(inspect.StatusPerhaps, "", inspect.Perhaps), Conditions[9],
}

// ConditionRank is the place of a lock's condition in [AllConditions].
//
// Deprecated: Use [inspect.Lock.Status].
func ConditionRank(l *inspect.Lock) int {
	const contended, atRisk, reacquired, possible, expired = 2, 3, 9, 14, 15
	switch s := l.Status(); {
	case l.State == inspect.Expired && s.Name != inspect.StatusHot:
		return expired
	case !l.Sure():
		return possible
	case s.Name == inspect.StatusBlocking && s.Unconfirmed:
		return contended
	case s.Name == inspect.StatusTwoHolders:
		if !s.Unconfirmed || findingOf(l, evidence.FindingRetaken).Severity == inspect.High {
			return atRisk
		}
		return min(reacquired, ConditionRank(withoutFinding(l, evidence.FindingRetaken)))
	case slices.Contains(laterStatuses, s.Name):
		return ConditionRank(withoutFinding(l, evidence.FindingDeadlock, evidence.FindingConvoy,
			evidence.FindingLeak, evidence.FindingLeaked, evidence.FindingOverdue,
			evidence.FindingChained, evidence.FindingRenewalStopped))
	default:
		return slices.Index([]inspect.StatusName{
			inspect.StatusSplit, inspect.StatusBlocking, "", "", inspect.StatusLost,
			inspect.StatusNoExpiry, inspect.StatusPartial, inspect.StatusUnknown,
			inspect.StatusDegraded, "", inspect.StatusExpiring, inspect.StatusLongHeld,
			inspect.StatusHot, inspect.StatusHeld,
		}, s.Name)
	}
}

// laterStatuses have no condition, so a lock gets the one that it has without them.
var laterStatuses = []inspect.StatusName{
	inspect.StatusDeadlock, inspect.StatusConvoy, inspect.StatusLeak,
	inspect.StatusLeaked, inspect.StatusOverdue, inspect.StatusChained,
}

func withoutFinding(l *inspect.Lock, ids ...string) *inspect.Lock {
	plain := *l
	plain.Findings = slices.DeleteFunc(slices.Clone(l.Findings), func(f inspect.Finding) bool {
		return slices.Contains(ids, f.ID)
	})
	return &plain
}

// ConditionOf is the place of a lock's condition in [Conditions].
//
// Deprecated: Use [inspect.Lock.Status].
func ConditionOf(l *inspect.Lock) int {
	const held, maybe = 7, 8
	c := AllConditions[ConditionRank(withoutFinding(l, evidence.FindingRetaken, evidence.FindingOverrun,
		evidence.FindingLost, evidence.FindingHot, evidence.FindingLikelyWaiters))]
	if c.Flag == inspect.Perhaps {
		return maybe
	} else if at := slices.Index(Conditions[:], c); at >= 0 {
		return at
	}
	return held
}

// withEvents gives a lock without a history its events from the snapshot.
func withEvents(s *inspect.Snapshot, l *inspect.Lock) *inspect.Lock {
	own := *l
	if len(l.History) == 0 {
		own.History = slices.DeleteFunc(slices.Clone(s.Events), func(e inspect.Event) bool { return e.Key != l.ID.Key })
	}
	return &own
}

// Headline is the word of a lock's status.
//
// Deprecated: Use [StatusWord] of [inspect.Lock.Status].
func Headline(s *inspect.Snapshot, l *inspect.Lock) text.Safe {
	return StatusWord(withEvents(s, l).Status())
}

// LastEnd is how a lock's last hold was seen to end.
//
// Deprecated: Use [inspect.Lock.LastEnd].
func LastEnd(s *inspect.Snapshot, l *inspect.Lock) (inspect.EventKind, *inspect.Event) {
	own := withEvents(s, l)
	own.State = inspect.Expired
	return own.LastEnd()
}

// Lease is the remaining TTL of a lock. The sign is ignored.
//
// Deprecated: Use [Voice.Countdown], or the [FactExpiry] of [Describe].
func Lease(l *inspect.Lock, _ inspect.Sign, now time.Time) text.Safe {
	return Voice{Live: true}.TimeLeft(l, now)
}

// Renewals is [SignText]. The second argument is ignored, as by [Alive].
//
// Deprecated: Use the [FactLiveness] of [Describe].
func Renewals(l *inspect.Lock, _, now time.Time) text.Safe { return SignText(l, now) }

// Life is what the evidence says about a holder.
type Life int

// What can be said of a holder.
const (
	LifeUnknown Life = iota // not watched long enough
	LifeAlive
	LifeSilent
)

// Alive is [inspect.Lock.Sign] as a [Life], with its [SignText]. The lock itself records for how
// long it has been watched, so the second argument is ignored.
//
// Deprecated: Use [inspect.Lock.Sign], and the [FactLiveness] of [Describe].
func Alive(l *inspect.Lock, _, now time.Time) (Life, text.Safe) {
	liveness := LifeUnknown
	if sign := l.Sign(now); sign.Alive() {
		liveness = LifeAlive
	} else if sign.Silent() {
		liveness = LifeSilent
	}
	return liveness, SignText(l, now)
}

// whose is the letter of a token's owner, with a space; "" if the lock has one owner only, or none
// with that token.
func (v Voice) whose(l *inspect.Lock, token string) text.Safe {
	i := slices.IndexFunc(l.Owners, func(o inspect.Owner) bool { return o.Token == token })
	if i < 0 || len(l.Owners) == 1 {
		return ""
	}
	return v.OwnerLetter(l, i) + " "
}

// ShortCopy is a copy in two short words: what the node has, and until when.
//
// Deprecated: Use [Voice.Copy].
func (v Voice) ShortCopy(l *inspect.Lock, c *inspect.Copy, now time.Time) (what, when text.Safe) {
	what, token, ttl := v.Copy(l, c, now)
	switch {
	case c.Answer != inspect.AnswerHeld && c.Answer != inspect.AnswerOther:
		return what, cmp.Or(token, "-")
	case c.HasToken:
		return v.whose(l, c.Token) + v.TinyToken(l, c.Token), ttl
	}
	return cmp.Or(Prose(c.Type), "a value"), ttl
}
