package words

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/text"
)

// Condition is the one word that sums a lock up: its state, or the worst of its flags.
type Condition struct {
	// Word is the state or the flag in capitals, and Means what that tells of a lock.
	Word, Means text.Safe
	// Trouble says that somebody should have a look at the lock.
	Trouble bool
	// The State or the Flag that the word stands for, if it stands for one.
	State inspect.State
	Flag  inspect.Flag
}

// The places in [AllConditions].
const (
	isSplit = iota
	isBlocking
	isLikelyBlocking
	isOverlap
	isLost
	isEndless
	isPartial
	isUnknown
	isDegraded
	isRetaken
	isExpiring
	isLongHeld
	isHot
	isHeld
	isMaybe
	isGone
)

// Blocking is the word for an old lock that somebody waits for. An old lock that is known
// to have no waiters has no word: a leader is held for hours and is well.
const Blocking text.Safe = "BLOCKING"

// Words for what the idle time and the history of a lock suggest.
const (
	LikelyBlocking text.Safe = "CONTENDED"
	Retaken        text.Safe = "REACQUIRED"
	Overlap        text.Safe = "AT-RISK"
	LongHeld       text.Safe = "LONG-HELD"
	Hot            text.Safe = "HOT"
)

// AllConditions are all conditions, the worst first.
var AllConditions = []Condition{
	isSplit:          {Trouble: true, State: inspect.Split, Word: "SPLIT", Means: "several tokens, no quorum"},
	isBlocking:       {Trouble: true, Word: Blocking, Means: "held too long, has waiters"},
	isLikelyBlocking: {Trouble: true, Word: LikelyBlocking, Means: "held too long, likely has waiters"},
	isOverlap:        {Trouble: true, Word: Overlap, Means: "two holders possible after restart"},
	isLost:           {Trouble: true, Word: Lost, Means: "lost in a node restart"},
	isEndless:        {Trouble: true, Flag: inspect.NoExpiry, Word: "NO-EXPIRY", Means: "no TTL; stays until deleted"},
	isPartial:        {Trouble: true, State: inspect.Partial, Word: "PARTIAL", Means: "on a minority of nodes"},
	isUnknown:        {Trouble: true, State: inspect.Unknown, Word: "UNKNOWN", Means: "state cannot be read"},
	isDegraded:       {Trouble: true, Flag: inspect.Degraded, Word: "DEGRADED", Means: "missing on a reachable node"},
	isRetaken:        {Word: Retaken, Means: "earlier holder may be running"},
	isExpiring:       {Flag: inspect.Expiring, Word: "EXPIRING", Means: "about to expire, not renewed"},
	isLongHeld:       {Word: LongHeld, Means: "held longer than --stuck-after"},
	isHot:            {Word: Hot, Means: "holder changes on each refresh"},
	isHeld:           {State: inspect.Held, Word: "HELD", Means: "same token on a quorum"},
	isMaybe:          {Flag: inspect.Perhaps, Word: Perhaps, Means: "possible lock, not confirmed"},
	isGone:           {State: inspect.Expired, Word: "EXPIRED", Means: "key not found; probably expired"},
}

// ConditionRank is the place in [AllConditions] of the worst that is to be said about a lock.
func ConditionRank(l *inspect.Lock) int {
	switch {
	case l.State != inspect.Held && l.Hot() && l.Sure():
		return isHot
	case l.State == inspect.Expired:
		return isGone
	case !l.Sure():
		return isMaybe
	case l.State == inspect.Split:
		return isSplit
	case l.State != inspect.Held && l.State != inspect.Partial:
		return isUnknown
	case l.Blocking():
		return isBlocking
	case l.Has(inspect.Stuck) && l.LikelyAwaited():
		return isLikelyBlocking
	case hasHigh(l, findingRetaken):
		return isOverlap
	case hasHigh(l, findingLost):
		return isLost
	case l.Has(inspect.NoExpiry):
		return isEndless
	case l.State == inspect.Partial:
		return isPartial
	// The vote of a node that is down is missing from all locks alike.
	case l.Has(inspect.Degraded) && slices.ContainsFunc(l.Copies, withholds):
		return isDegraded
	case l.Retaken():
		return isRetaken
	case l.Hot():
		return isHot
	case l.Has(inspect.Expiring):
		return isExpiring
	case longHeld(l):
		return isLongHeld
	}
	return isHeld
}

// The findings about a previous holder. Their severity is high if a restart lost its lock.
const findingRetaken, findingLost = "retaken", "lost"

func hasHigh(l *inspect.Lock, id string) bool {
	return slices.ContainsFunc(l.Findings, func(f inspect.Finding) bool { return f.ID == id && f.Severity == inspect.High })
}

func withholds(c inspect.Copy) bool {
	return c.Answer == inspect.AnswerFree || c.Answer == inspect.AnswerOther
}

// Words for what is listed and is no lock that is there.
const (
	NoLock  text.Safe = "NO-LOCK" // a key that belongs beside a lock
	Lost    text.Safe = "LOST"    // gone with a server's restart
	Evicted text.Safe = "MISSING" // gone early while its server evicted keys
)

// Words for a key that is no sure lock. They take the place of its state.
const (
	Perhaps text.Safe = "PERHAPS"
	Maybe   text.Safe = "maybe" // no longer shown; Perhaps is
	Data    text.Safe = "DATA"
)

// Headline is the word of a lock's condition, or how the lock ended if it is gone.
func Headline(s *inspect.Snapshot, l *inspect.Lock) text.Safe {
	if l.Companion != nil {
		return NoLock
	}
	if l.State == inspect.Expired && !l.Hot() {
		switch kind, end := LastEnd(s, l); {
		case end != nil && end.Forgotten():
			return Lost
		case end != nil && end.PossiblyEvicted():
			return Evicted
		case kind == inspect.Released, kind == inspect.Operator:
			return "RELEASED"
		}
	} else if l.Has(inspect.Data) {
		return Data
	}
	return AllConditions[ConditionRank(l)].Word
}
