package lockinfo

import (
	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Free is the live view's name for the status released. A lock that has nothing to report is held or free.
const Free = "free"

// RowStatus is the status in a lock's row. A hot lock is held or free, as the last refresh found it.
func RowStatus(l *inspect.Lock) inspect.Status {
	s := lockdesc.InLiveView(lockdesc.StatusOf(l))
	isBetweenHolds := s.Name == inspect.StatusHeld && l.State == inspect.Expired
	hasNoKnownHold := s.Name == inspect.StatusExpired && l.GoneAt.IsZero() && len(l.Owners) == 0
	if isBetweenHolds || hasNoKnownHold {
		return inspect.Status{Name: inspect.StatusReleased}
	}
	return s
}

// IsFree reports whether a lock's row says so.
func IsFree(l *inspect.Lock) bool { return RowStatus(l).Name == inspect.StatusReleased }

// StatusWord is a status as the live view names it.
func StatusWord(s inspect.Status) text.Safe {
	if s.Name == inspect.StatusReleased {
		return text.Capitals(Free)
	}
	return words.StatusWord(s)
}
