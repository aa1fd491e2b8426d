package report

import (
	"slices"

	"dlock/inspect/record"
	"dlock/ui/cli/internal/output"
)

// unseenStart returns the note for a hold that began before the recording or in a gap of it.
func unseenStart(s *record.Summary, h record.Hold) string {
	by := ", from the lock's timestamp)"
	if h.Before {
		by = ", inferred)" // from an idle time, an earlier poll or a time that is no grant's
	}
	containsStart := func(b record.Break) bool { return h.From.After(b.From) && h.From.Before(b.To) }
	switch {
	case s.Looks == 1: // an exporter that wrote this snapshot may have seen the start
	case h.From.Before(s.From):
		return " (before the first scan" + by
	case slices.ContainsFunc(s.Breaks, containsStart):
		return " (in a gap" + by
	}
	return ""
}

// gaps writes "What was not seen".
func (r report) gaps(s *record.Summary) {
	ended := slices.ContainsFunc(s.Locks, mayBeEndedByForce)
	if len(s.Gaps)+len(s.Breaks)+len(s.Outages) == 0 && s.Missed == 0 && !ended {
		return
	}

	r.heading("Missing data")
	if len(s.Breaks) > 0 {
		r.line("Locks held and waits completed entirely within a gap are missing. " +
			"A holder or waiter with the same token before and after a gap is assumed to have been there throughout.\n")
	}
	for _, b := range s.Breaks[:min(maxEvents, len(s.Breaks))] {
		r.line("* Gap %s: %s", r.breakText(b), output.GapCause(b))
	}
	r.more(maxEvents, len(s.Breaks))

	for _, e := range s.Gaps[:min(maxEvents, len(s.Gaps))] {
		r.line("* %s: %s", e.At.Format(r.day), r.prose(e.Key, e.Text))
	}
	if s.Missed > 0 {
		r.line("* %s occurred but could not be recorded", output.Count(int(s.Missed), "event"))
	}
	r.more(maxEvents, len(s.Gaps))

	for _, o := range s.Outages[:min(maxEvents, len(s.Outages))] {
		r.line("* Keys on %s %s: %s", r.prose("", o.Node), r.while(o.From, o.To, o.Over, o.Cut), outageText(o, "the node"))
	}
	r.more(maxEvents, len(s.Outages))

	if ended && r.audited {
		r.line("* Force-releases by operators who use another audit log, or none. These look like normal releases by the holder")
	} else if ended {
		r.line("* Where no operator is listed, a lock may have been released by its holder or force-released by another process. " +
			"Use `--audit FILE` to include that process's audit log")
	}
}

func outageText(o record.Outage, name string) string {
	if o.Unreadable {
		return "dlock could not read " + name
	}
	return name + " was unreachable"
}
