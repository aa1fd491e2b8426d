package whocmd

import (
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/text"
)

const zonedTime = time.DateTime + " MST"

// span is the time that a run was to cover, and how it ended.
type span struct {
	began   time.Time
	planned time.Duration // of --for
	// cutShort is why the run ended before its time, and nil if it did not.
	cutShort error
}

// firstLine says what is watched, so that a log without findings differs from that of a run that never began.
func (s span) firstLine(page *output.Page, target inspect.Target, log string) {
	var nodes []text.Safe
	for _, n := range target.Nodes[:min(len(target.Nodes), maxDetails)] {
		nodes = append(nodes, text.Clean(n.Addr))
	}
	if more := len(target.Nodes) - len(nodes); more > 0 {
		nodes = append(nodes, safef("and %d more", more))
	}
	page.Paragraph(0, safef("Started %s: watching %s for %s, until %s.",
		s.began.Format(zonedTime), text.Join(nodes, ", "), text.Exact(s.planned),
		s.began.Add(s.planned).Format(time.DateTime)))
	if log != "" {
		page.Paragraph(0, "If this output does not end with the time covered, it was cut off. A copy is kept in:")
		page.Line("  %s", text.Escaped(log))
	}
	page.Line("")
}

// lastLine says what time the result covers.
func (r result) lastLine(page *output.Page) {
	covered := safef("covered %s to %s", r.began.Format(time.DateTime), r.At.Format(zonedTime))
	line := safef("Finished: %s (%s)", covered, text.Exact(r.planned))
	if r.cutShort != nil {
		line = safef("Cut short (%s): %s, only %s of %s",
			r.cutShort, covered, text.Latency(r.At.Sub(r.began)), text.Exact(r.planned))
	}
	if r.Polling.Blind > 0 {
		line += ". Nothing was seen for " + text.Latency(r.Polling.Blind) + " of that time"
	}
	if r.Polling.Denied > 0 {
		line += ". Locks whose keys the ACL denied were not read for " + text.Latency(r.Polling.Denied) + " of that time"
	}
	page.Line("")
	page.Paragraph(0, line+".")
}

// lacksTime reports whether a run with --for has missed so much of its time that it must not pass for a quiet one.
// A short outage does not count unless a lock changed hands during it, or nearly every night would be incomplete.
func (r result) lacksTime() bool {
	const blindShare = 10
	if r.planned == 0 {
		return false
	}
	return r.cutShort != nil || len(r.gaps()) > 0 || r.Polling.Blind+r.Polling.Denied > r.planned/blindShare
}
