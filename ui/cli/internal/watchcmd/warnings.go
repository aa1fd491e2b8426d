package watchcmd

import (
	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
)

// warned is what a watch has last said of the warnings.
type warned struct {
	blocked string
	margin  bool // its count changes all the time, so only its beginning is reported
}

// warnChanges reports warnings when they begin, and the end of a time without new locks.
func (w *warned) warnChanges(f *cmdutil.Factory, s *inspect.Snapshot) {
	blocked, margin := output.QuorumWarnings(s)
	switch {
	case blocked == w.blocked:
	case blocked != "":
		f.Warnf("%s", blocked)
	case s.Voting() >= s.Target.Needed():
		f.Warnf("enough nodes are granting new locks again")
	default:
		blocked = w.blocked // the nodes are down or unreadable, so the end was not seen
	}
	if margin != "" && !w.margin {
		f.Warnf("%s", margin)
	}
	w.blocked = blocked
	w.margin = margin != ""
}
