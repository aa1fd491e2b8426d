package release

import (
	"time"

	"dlock/inspect/store"
	"dlock/inspect/timeorder"
)

// A sleep of the machine does not count towards a [Watch]. dlock sees nothing during it, and a step of the wall
// clock, during which no hold grows older, looks the same.

func (w *Watch) sleptBetween(from, to time.Time) time.Duration {
	if w.slept != nil {
		return w.slept(from, to)
	}
	return store.Slept(from, to)
}

func (w *Watch) skipSleeps(now time.Time) {
	for _, h := range w.holds {
		w.skipSleepsOf(h, now)
	}
}

// skipSleepsOf moves a hold's start and its waits by the sleeps until now.
func (w *Watch) skipSleepsOf(h *watched, now time.Time) {
	slept := w.sleptBetween(h.awakeAsOf, now)
	h.awakeAsOf = timeorder.Later(h.awakeAsOf, now)
	for _, t := range []*time.Time{&h.since, &h.quietUntil, &h.searchUntil} {
		if !t.IsZero() {
			*t = t.Add(slept)
		}
	}
}
