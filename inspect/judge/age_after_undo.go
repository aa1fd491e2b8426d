package judge

import (
	"maps"
	"time"
)

// restoration is a recent undo: the lock as it was before its release, and the restored token.
type restoration struct {
	was   *Lock
	token string
	at    time.Time
}

// Restored records the result of an undo, so that the hold keeps the age it had before its release.
func (t *History) Restored(undo Result, now time.Time) {
	was := undo.Plan.undoes
	if undo.Outcome != OutPutBack || was == nil || was.HeldSince.IsZero() {
		return
	}
	was = was.WithoutReport()
	if t.restored == nil {
		t.restored = make(map[string]restoration)
	}
	maps.DeleteFunc(t.restored, func(_ string, r restoration) bool { return now.Sub(r.at) > time.Minute })
	t.restored[was.ID.Key] = restoration{was, was.StoredToken(undo.Plan.Token), now}
}

// restoreAge applies to a hold that was first seen around the time of its undo. A later one
// with the same value is a new acquisition.
func (c *Case) restoreAge() {
	tr := c.track
	r, ok := c.restored[c.id.Key]
	if !ok || tr.tracked.token != r.token || tr.firstSeen().Time().Sub(r.at) > longPause(c.interval) {
		return
	}
	tr.start = startBounds{firstPoll: tr.firstSeen(), exporter: tr.start[exporter]}
	tr.start.note(idleTime, r.was.HeldSince)
	tr.start.note(earlierSighting, r.was.SeenSince())
	if r.was.ProvenAge(r.at).AtMost.Known {
		tr.start.note(grant, r.was.HeldSince)
	}
}
