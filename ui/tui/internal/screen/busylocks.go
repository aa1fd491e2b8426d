package screen

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
)

// busyPerMinute is the rate from which a lock counts as busy. It stays so until a hold or a gap lasts for
// [longestTurn], which is twice the mean at this rate, so that its panel is steady under a steady load.
const busyPerMinute = 2 * oftenPerMinute

// updateBusy follows [turnover.update].
func (t *turnover) updateBusy(l *inspect.Lock, rate Rate) {
	changedAt := lastChange(l)
	switch {
	case l.Hot():
		t.busy = true
	case changedAt.IsZero(): // the nodes disagree
	case t.now.at.Sub(changedAt) >= longestTurn:
		t.busy = false
	case rate.PerMinute >= busyPerMinute:
		t.busy = true
	}
}

// lastChange is when the present hold or gap began. It is zero if that is unknown.
func lastChange(l *inspect.Lock) time.Time {
	if l.State == inspect.Expired {
		return lockdesc.LastHold(l).End
	}
	return l.HeldSince
}

func (h *Handovers) isBusy(id inspect.ID) bool {
	return h != nil && h.locks[id] != nil && h.locks[id].busy
}
