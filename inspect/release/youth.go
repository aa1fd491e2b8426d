package release

import (
	"time"

	"dlock/inspect"
)

// A young hold is the likeliest to be running, and so to be written during a [Watch]. This file decides which holds
// are young. An estimate may do that, since it selects no hold.

// Youth says whether a hold had the age of its conditions when its watch began.
type Youth uint8

const (
	// LooksOld means that some evidence gives it that age.
	LooksOld Youth = iota
	// MayBeYoung means that none does.
	MayBeYoung
	// KnownYoung means that its acquisition was seen later.
	KnownYoung
)

// minYoungRestartTime is for how long a hold that is [KnownYoung] may start again, however short the age is.
const minYoungRestartTime = 10 * time.Second

// Youth classifies a lock that was read at a time.
func (c Conditions) Youth(l *inspect.Lock, at time.Time) Youth {
	since := l.LikelySince()
	switch {
	case c.isKnownYoung(l.ProvenAge(at)):
		return KnownYoung
	case since.IsZero() || at.Sub(since) < c.HeldFor:
		return MayBeYoung
	}
	return LooksOld
}

// Recall takes an added lock as a live view knows it, which has seen more of its age than one read shows.
func (w *Watch) Recall(known *inspect.Lock, at time.Time) {
	h := w.holds[known.ID.Key]
	if h == nil {
		return
	}
	present := known.WithoutEarlierHolders(at)
	h.youth = w.Conditions.Youth(&present, at)
	h.estimate(&present)
}

// yields reports whether a hold shares no connection with those that look old, and gets only what they leave.
func (w *Watch) yields(h *watched) bool { return w.Conditions.TakesYoung && h.youth != LooksOld }

// mayRestart reports whether there is time to watch a hold again from now. All holds wait for that, so one that is
// known to be young gets only the first quarter of the watch.
func (w *Watch) mayRestart(h *watched, now time.Time) bool {
	awake := now.Add(-w.sleptBetween(w.began, now))
	if h.youth == KnownYoung && awake.Sub(w.began) > max(minYoungRestartTime, w.Conditions.HeldFor/4) {
		return false
	}
	return h.restarts <= maxRestarts && awake.Before(w.lastRestart)
}
