package judge

import (
	"strings"
	"time"
)

// The filter words for [Lock.Blocking] and [Sign.Silent].
const (
	WordBlocking = "blocking"
	WordSilent   = "silent"
)

// WordProblem is the filter word for [Status.Problem].
const WordProblem = "problem"

// Is reports whether the lock matches a filter word: a state, a flag, [WordBlocking], [WordSilent],
// [WordProblem] or a status. A status matches whether it is confirmed or not; for BLOCKING that word is
// "blocking?". A [Lock.Hot] lock is not split, partial or unknown, and a muted one is not stuck or silent.
// Nor is one stuck that is [Lock.OnlyFound] and [Lock.Renewing].
// "overdue" matches [Lock.Overdue], whatever the status.
func (l *Lock) Is(word string, now time.Time) bool {
	switch word {
	case WordBlocking:
		return l.Blocking() || l.Status() == Status{Name: StatusBlocking}
	case WordSilent:
		return l.Silent(now) && !l.Muted && !l.isSavedLoan()
	case string(Stuck):
		return l.Has(Stuck) && !l.Muted && !l.isFoundLeader() && !l.isSavedLoan()
	case string(StatusLongHeld):
		return l.HoldStatus().Name == StatusLongHeld && !l.isSavedLoan()
	case WordProblem:
		return l.Status().Problem()
	case "blocking?":
		return l.blocks() || l.Status().Name == StatusBlocking
	case string(StatusOverdue), "overdue?":
		return (l.Overdue() || l.stalled()) && !l.Muted
	case "two-holders", "two-holders?", "lost", "lost?", "deadlock", "deadlock?", "convoy", "leak", "leaked", "chained":
		return string(l.HoldStatus().Name) == strings.TrimSuffix(word, "?")
	case string(StatusStray), string(StatusHot), string(StatusReleased), string(StatusNoLock):
		return string(l.Status().Name) == word
	case string(Degraded):
		return l.Has(Degraded) || l.hasStaleCopy()
	case string(Split), string(Partial), string(Unknown):
		return string(l.State) == word && !l.Hot()
	}
	return string(l.State) == word || l.Has(Flag(word))
}
