package screen

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Active labels a busy lock, which keeps changing hands. HELD and RELEASED would alternate, and either is soon untrue.
// The word must also fit in a short gap between two holds, when the lock is free.
const Active text.Safe = "ACTIVE"

// busyPerMinute is the rate from which a lock gets that label. It keeps it until a hold or a gap lasts for
// [longestTurn], which is twice the mean at this rate, so that the label is steady under a steady load.
const busyPerMinute = 2 * oftenPerMinute

// longestGap is how long a free lock keeps that label, and then reads RELEASED. With less, the label would blink
// between the holds of a lock in steady use.
const longestGap = 4 * time.Second

// noteBusy follows [turnover.note].
func (t *turnover) noteBusy(l *inspect.Lock, rate Rate) {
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

// ShowsActive reports whether a lock is labelled [Active]. Any other status than held or released says more.
// A rising count is no sign of a new holder, since refused clients may increment it.
func (sc *Context) ShowsActive(l *inspect.Lock) bool {
	if !l.Hot() && !sc.Handovers.isBusy(l.ID) {
		return false
	}
	return l.OnRedis() && l.Sure() && isHeldOrReleased(l) && !diagnosis.OnlyCountsUp(l)
}

func isHeldOrReleased(l *inspect.Lock) bool {
	status := lockdesc.InLiveView(lockdesc.StatusOf(l)).Name
	return status == inspect.StatusHeld || status == inspect.StatusReleased
}

// ActiveBadge is [Styles.Badge] for the label [Active].
func (k *Styles) ActiveBadge() (draw.Style, text.Safe) { return k.Calm, k.Glyph.Held + " " + Active }

// BadgeOf is the badge of a lock's status, or that of [Active].
func (sc *Context) BadgeOf(l *inspect.Lock) (draw.Style, text.Safe) {
	switch {
	case !sc.ShowsActive(l):
		return sc.Badge(lockdesc.StatusOf(l))
	case sc.isInLongGap(l):
		return sc.Badge(released)
	}
	return sc.ActiveBadge()
}

// BusyWord is the word in the badge of a lock for which [Context.ShowsActive] is true.
func (sc *Context) BusyWord(l *inspect.Lock) text.Safe {
	if sc.isInLongGap(l) {
		return words.StatusWord(released)
	}
	return Active
}

// released is the status of a busy lock in a long gap. Its own may be HOT, which reads as held.
var released = inspect.Status{Name: inspect.StatusReleased}

func (sc *Context) isInLongGap(l *inspect.Lock) bool {
	changedAt := lastChange(l)
	return l.State == inspect.Expired && !changedAt.IsZero() && sc.Snap.At.Sub(changedAt) >= longestGap
}
