package words

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
)

// StatusWord is a status in capitals, with a question mark if it is unconfirmed.
func StatusWord(s inspect.Status) text.Safe {
	return text.Capitals(s.Name) + onlyIf(s.Unconfirmed, "?")
}

var meanings = map[inspect.StatusName]text.Safe{
	inspect.StatusSplit:      "several tokens, no quorum",
	inspect.StatusBlocking:   "held too long, has waiters",
	inspect.StatusDeadlock:   "holders wait for each other",
	inspect.StatusConvoy:     "clients queue for a long time",
	inspect.StatusLeak:       "similar locks are not released",
	inspect.StatusOverdue:    "held far longer than usual",
	inspect.StatusChained:    "holder waits for another lock",
	inspect.StatusLeaked:     "overdue, as part of a leak",
	inspect.StatusTwoHolders: "earlier holder may be running",
	inspect.StatusLost:       "gone early, no release seen",
	inspect.StatusNoExpiry:   "no TTL; stays until deleted",
	inspect.StatusPartial:    "on a minority of nodes",
	inspect.StatusUnknown:    "state cannot be read",
	inspect.StatusDegraded:   "missing on a reachable node",
	inspect.StatusStray:      "a copy that keeps no client out",
	inspect.StatusExpiring:   "about to expire, not renewed",
	inspect.StatusLongHeld:   "held longer than --stuck-after",
	inspect.StatusHot:        "holder changes on each refresh",
	inspect.StatusHeld:       "same token on a quorum",
	inspect.StatusPerhaps:    "possible lock, not confirmed",
	inspect.StatusExpired:    "key not found; probably expired",
	inspect.StatusReleased:   "recently released",
}

// StatusMeaning explains a status in a legend. It is "" for the keys that are not locks.
func StatusMeaning(name inspect.StatusName) text.Safe { return meanings[name] }

// The words of statuses.
const (
	Blocking text.Safe = "BLOCKING"
	Lost     text.Safe = "LOST"
	Hot      text.Safe = "HOT"
	Perhaps  text.Safe = "PERHAPS"
	Data     text.Safe = "DATA"
	NoLock   text.Safe = "NO-LOCK"
)

// FindingName is a finding's ID, after the status that it causes if that has another name.
func FindingName(f inspect.Finding) text.Safe {
	if f.ID == evidence.FindingRetaken {
		return text.Capitals(inspect.StatusTwoHolders) + "? (" + text.Clean(f.ID) + ")"
	}
	if f.ID == evidence.FindingOverrun && f.Severity == inspect.High {
		return text.Capitals(inspect.StatusTwoHolders) + " (" + text.Clean(f.ID) + ")"
	}
	if f.ID == evidence.FindingPartial && f.Stray {
		return StatusWord(inspect.CopiesStray.Status()) + " (" + text.Clean(f.ID) + ")"
	}
	return text.Clean(f.ID)
}

// whyTwoHolders names the cause, as long as the lock's history has it.
func whyTwoHolders(l *inspect.Lock) text.Safe {
	const then = ", then reacquired: the earlier holder may still be running"
	if !l.Status().Unconfirmed {
		return "a trace showed that work outlasted the TTL, and two holds overlapped"
	}
	for _, e := range slices.Backward(l.History) {
		switch {
		case e.Why().Has(inspect.CauseExpected):
		case e.Why().Has(inspect.CauseMaybeRenewed):
			return maybeRenewed + ": the earlier holder may still be running"
		case e.Why().Has(inspect.CauseAfterExpiry):
			return "expired" + then
		case e.Forgotten(), e.PossiblyEvicted():
			return Prose(e.Why().Loss()) + then
		}
	}
	return "no release seen" + then
}
