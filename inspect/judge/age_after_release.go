package judge

import (
	"maps"
	"slices"
	"time"

	"dlock/inspect/evidence"
)

// This file corrects the age of a hold after dlock's own release or its undo.

// Released resets the age of a hold that dlock has deleted and a client has written again with the same
// token. If no poll fell between the two, the samples do not show that it is a new hold. The same goes for a
// non-unique value whose guard has seen a write.
func (tr *Track) Released(r *Result, now time.Time) {
	rewritten := func(o NodeOutcome) bool {
		deleted := o.Outcome == OutReleased || o.Outcome == OutCameBack
		guardSawWrite := r.Plan.Weak && o.change == ChangeWritten
		return o.hasToken && (deleted || guardSawWrite)
	}
	if tr == nil || !slices.ContainsFunc(r.Nodes, rewritten) {
		return
	}
	open := tr.open()
	if open.tracked.token == r.Plan.StoredToken() && tr.firstSeen() < evidence.MomentOf(r.At) {
		open.resetAge(now)
		open.close()
	}
}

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
	tr.start.tighten(idleTime, r.was.HeldSince)
	tr.start.tighten(earlierSighting, r.was.SeenSince())
	c.limitProof(r.was.start.rewritten.Time())
	if r.was.ProvenAge(r.at).AtMost.Known {
		tr.start.tighten(grant, r.was.HeldSince)
	}
}
