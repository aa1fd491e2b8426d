package judge

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
)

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
