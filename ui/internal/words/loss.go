package words

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
)

// Loss has the locks that servers have lost (see [inspect.Event.Forgotten]) or possibly evicted. No
// release was seen, so their holders may still be running beside the next holders.
type Loss struct {
	nodes []string // those that are known to have been restarted
	// at is when the last of them came back, or else when the last lock was missed;
	// zero for neither.
	at      time.Time
	locks   int
	certain bool // of one of them it is known that it was not released
	// evicted counts the locks that were possibly evicted, the last of them at evictedAt.
	evicted   int
	notified  int // those whose eviction is confirmed
	evictedAt time.Time
	cause     text.Safe // "failover" or "flush", if some of the locks were lost in one
	more      bool      // there were more events since the first of it than are kept
}

// lossShown is the longest time for which a loss is shown below every view.
const lossShown = 10 * time.Minute

// listedAsLost has the keys whose rows still report a loss, or a second holder after one.
func listedAsLost(s *inspect.Snapshot) map[string]bool {
	keys := make(map[string]bool)
	for _, l := range s.Locks {
		retaken := findingOf(l, evidence.FindingRetaken)
		twoMayRun := retaken != nil && retaken.Confirmed()
		endedByLoss := l.State == inspect.Expired && l.Status().Name == inspect.StatusLost
		if twoMayRun || findingOf(l, evidence.FindingLost) != nil || endedByLoss {
			keys[l.ID.Key] = true
		}
	}
	return keys
}

// LossOf gathers what was lost in the time before the given moment, as long as a row reports it.
func LossOf(s *inspect.Snapshot) Loss {
	var l Loss
	var missed, first time.Time
	listed := sync.OnceValue(func() map[string]bool { return listedAsLost(s) })
	for i := len(s.Events) - 1; i >= 0 && s.At.Sub(s.Events[i].At) < lossShown; i-- {
		e := &s.Events[i]
		if (e.Forgotten() || e.PossiblyEvicted()) && !listed()[e.Key] {
			continue
		}
		switch {
		case e.Reason != nil && e.Reason.Has(inspect.CauseExpected):
			continue
		case e.Forgotten():
			l.certain = l.certain || !e.Why().Has(inspect.CauseUnconfirmed)
			l.locks++
			if missed.IsZero() {
				missed = e.At
			}
			if e.Why().Has(inspect.CauseFailover) {
				l.cause = cmp.Or(l.cause, "failover")
			} else if e.Why().Has(inspect.CauseFlushed) {
				l.cause = cmp.Or(l.cause, "flush")
			}
		case e.PossiblyEvicted():
			l.evicted++
			if l.evictedAt.IsZero() {
				l.evictedAt = e.At
			}
			if e.CertainlyEvicted() {
				l.notified++
			}
		case e.Restarted():
			if l.at.IsZero() {
				l.at = e.At
			}
			if !slices.Contains(l.nodes, e.Node) {
				l.nodes = append(l.nodes, e.Node)
			}
		default:
			continue
		}
		first = e.At
	}

	if l.at.IsZero() {
		l.at = missed
	}
	// The events after EventsApart have no gap. If the loss reaches back to their start, some of it may be dropped.
	if kept := len(s.EventsApart); l.locks+l.evicted > 0 && s.EventsDropped > 0 && kept < len(s.Events) {
		l.more = !s.Events[kept].At.Before(first)
	}
	slices.Sort(l.nodes)
	return l
}

// label sums the loss up, if there is one. A certain loss comes before a possible one.
func (l Loss) label(now time.Time) (word text.Safe, ok bool) {
	if l.locks > 0 && now.Sub(l.at) < lossShown {
		return Lost + onlyIf(!l.certain, "?"), true
	}
	wasEvicted := l.evicted > 0 && now.Sub(l.evictedAt) < lossShown
	return Lost + onlyIf(l.notified == 0, "?"), wasEvicted
}

// Text describes the loss, "" if there is none.
func (l Loss) Text(now time.Time) text.Safe {
	least := onlyIf(l.more, "at least ")
	switch _, ok := l.label(now); {
	case !ok:
		return ""
	case l.locks == 0 || now.Sub(l.at) >= lossShown:
		return least + Plural(l.evicted, "lock", "locks") + " " + evicted(l.notified == l.evicted) +
			" " + Coarse(now, l.evictedAt) + " ago; " + stillRunning(l.evicted)
	}

	locks := least + Plural(l.locks, "lock", "locks")
	ago := Coarse(now, l.at) + " ago"
	lost := onlyIf(!l.certain, " possibly") + " lost; "
	if l.cause != "" && len(l.nodes) == 0 {
		return locks + lost + stillRunning(l.locks) + " (" + l.cause + " " + ago + ")"
	}
	if len(l.nodes) == 0 {
		return locks + " missing after an outage " + ago + "; " + stillRunning(l.locks)
	}
	// The warning stands before the cause, so that a narrow screen keeps it.
	warning := locks + lost + stillRunning(l.locks)
	if named := warning + " (" + Listed(l.nodes) + " restarted " + ago + ")"; text.Width(named) <= lossWidth {
		return named
	}
	return warning + " (restart " + ago + ")"
}

// lossWidth is the room in the message line of an 80-column screen.
const lossWidth = 77

// howLost says how a lock was last lost. No event names the cause in a saved document, or if only a trace saw the loss.
func howLost(l *inspect.Lock) text.Safe {
	for _, e := range slices.Backward(l.History) {
		if e.Forgotten() || e.CertainlyEvicted() {
			return Prose(e.Why().Loss())
		}
	}
	return "lost before its holder released it"
}

func evicted(confirmed bool) text.Safe { return onlyIf(!confirmed, "possibly ") + "evicted" }

func stillRunning(holders int) text.Safe {
	return Verb(holders, "the holder", "holders") + " may still be running"
}
