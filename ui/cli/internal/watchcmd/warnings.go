package watchcmd

import (
	"dlock/inspect"
	"dlock/inspect/period"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/text"
)

// warned is what a watch has last said of the warnings.
type warned struct {
	periods period.Tracker
	blocked string // why the present outage has no new locks; events tell of nodes that are down
	margin  bool   // its count changes all the time, so only its beginning is reported
}

// warnChanges reports warnings when they begin, and the end of a time without new locks.
func (w *warned) warnChanges(f *cmdutil.Factory, s *inspect.Snapshot) {
	for _, o := range w.periods.FollowNodes(s) {
		if o.Kind == period.QuorumLost && w.blocked != "" {
			f.Warnf("%s", endOfLostQuorum(o, s.Quorum()))
			w.blocked = ""
		}
	}
	blocked, margin := output.QuorumWarnings(s)
	if blocked != "" && blocked != w.blocked {
		f.Warnf("%s", blocked)
		w.blocked = blocked
	}
	if margin != "" && !w.margin {
		f.Warnf("%s", margin)
	}
	w.margin = margin != ""
}

func endOfLostQuorum(o *period.Outage, now inspect.Quorum) text.Safe {
	if !now.Confirmed() {
		return "enough nodes may be granting new locks again, but dlock cannot read them all"
	}
	return "enough nodes are granting new locks again, after " + text.Seconds(o.Duration())
}
