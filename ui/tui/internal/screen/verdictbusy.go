package screen

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/tui/internal/lockinfo"
)

// longestTurn is how long a hold or a gap may last before a lock no longer counts as busy.
const longestTurn = time.Minute / oftenPerMinute

// isBusy decides [Verdict.IsBusy]. Other stores have facts about each holder's session, which must stay.
func (sc *Context) isBusy(v *Verdict) bool {
	l := v.Lock
	return l.OnRedis() && l.IsCertain() && sc.hasNothingToReport(v) && sc.ChangesHands(l) && !v.IsOnlyRewritten
}

// ChangesHands reports whether a lock keeps getting new holders. Under a steady load that does not come and go,
// as [inspect.Lock.Hot] does.
func (sc *Context) ChangesHands(l *inspect.Lock) bool {
	if l.Hot() || sc.Handovers.isBusy(l.ID) {
		return true
	}
	return sc.Handovers.Rate(l.ID).Often() && sc.Snap.At.Sub(lastChange(l)) < longestTurn
}

func (sc *Context) hasNothingToReport(v *Verdict) bool {
	l := v.Lock
	hasPlainConclusion := v.Conclusion == inspect.SeemsHealthy || v.Conclusion == inspect.SeemsUndecided
	hasAlarm := v.Class() != diagnosis.Other || seriousFinding(l) != nil || v.WasDeletedByOther()
	isUnsettled := sc.Unsettled != nil && sc.Unsettled.ID == l.ID
	hasDoubt := l.Muted || isUnsettled || sc.MayMissLocks() || sc.HolderState(l) != ""
	isHeldOrFree := lockinfo.StatusName(l) == lockdesc.Held || lockinfo.IsFree(l)
	return isHeldOrFree && hasPlainConclusion && !hasAlarm && !hasDoubt
}

func (sc *Context) describeBusy(v *Verdict) {
	v.IsBusy = true
	v.Sentence = "This lock changes hands, and no problem was seen."
	if !sc.seesWaiters(v) {
		v.Sentence = "This lock changes hands. Wait times are unknown without MONITOR."
	}
	v.Background = ""
	sc.adviseWithoutAlarm(v, nil)
}

// ShowsQueue reports whether a lock's library records its waiters. It goes by the last refresh that found the lock
// held, since a free lock says nothing about them.
func (sc *Context) ShowsQueue(l *inspect.Lock) bool {
	held := sc.Handovers.LastHeld(l.ID)
	return held != nil && held.Waiters.Known && !held.WaitersAreTraced()
}

func (sc *Context) seesWaiters(v *Verdict) bool {
	return v.Demand.Sight == inspect.SightAll || v.Lock.State != inspect.Held && sc.ShowsQueue(v.Lock)
}
