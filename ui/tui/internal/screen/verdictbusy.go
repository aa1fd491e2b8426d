package screen

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/lockdesc"
)

// longestTurn is how long a hold or a gap may last before a lock no longer counts as busy.
const longestTurn = time.Minute / oftenPerMinute

// isBusy decides [Verdict.IsBusy]. Other stores have facts about each holder's session, which must stay.
func (sc *Context) isBusy(v *Verdict) bool {
	l := v.Lock
	return l.OnRedis() && l.Sure() && sc.hasNothingToReport(v) && sc.ChangesHands(l)
}

// ChangesHands reports whether a lock keeps getting new holders. Under a steady load that does not come and go,
// as [inspect.Lock.Hot] does.
func (sc *Context) ChangesHands(l *inspect.Lock) bool {
	changedAt := l.HeldSince
	if l.State == inspect.Expired {
		changedAt = l.GoneAt
	}
	return l.Hot() || sc.Handovers.Rate(l.ID).Often() && sc.Snap.At.Sub(changedAt) < longestTurn
}

func (sc *Context) hasNothingToReport(v *Verdict) bool {
	l := v.Lock
	status := lockdesc.InLiveView(lockdesc.StatusOf(l)).Name
	hasPlainStatus := status == inspect.StatusHeld || status == inspect.StatusReleased
	hasPlainConclusion := v.Conclusion == inspect.SeemsHealthy || v.Conclusion == inspect.SeemsUndecided
	hasAlarm := v.Class() != diagnosis.Other || seriousFinding(l) != nil || v.WasDeletedByOther()
	isUnsettled := sc.Unsettled != nil && sc.Unsettled.ID == l.ID
	hasDoubt := l.Muted || isUnsettled || sc.MayMissLocks() || sc.HolderState(l) != ""
	return hasPlainStatus && hasPlainConclusion && !hasAlarm && !hasDoubt
}

func (sc *Context) describeBusy(v *Verdict) {
	v.IsBusy = true
	v.Sentence = "This lock changes hands, and no problem was seen."
	if v.Demand.Sight != inspect.SightAll {
		v.Sentence = "This lock changes hands. Wait times are unknown without MONITOR."
	}
	v.Background = ""
	sc.adviseWithoutAlarm(v, nil)
}
