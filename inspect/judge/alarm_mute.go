package judge

import "slices"

// Mute returns a copy of the lock without unconfirmed alarms, for a key whose user expects them.
// Its findings stay, at low severity, apart from those of an exporter.
func (l *Lock) Mute() *Lock {
	l = l.WithoutReportedProblem()
	out := *l
	out.Muted = true
	out.Findings = slices.Clone(l.Findings)
	out.History = slices.Clone(l.History)
	for i := range out.Findings {
		if f := &out.Findings[i]; !f.Confirmed() {
			f.Severity = Low
		}
	}
	slices.SortStableFunc(out.Findings, bySeverity)
	for i := range out.History {
		out.History[i].Mute()
	}
	return &out
}

// Mute removes an unconfirmed alarm from the event, and reports whether there was one. An event that
// follows a confirmed loss keeps its alarm.
func (e *Event) Mute() bool {
	r := e.Why()
	if _, alarm := e.Status(); !alarm || r.Has(CauseLost|CauseAfterLoss|CauseNotified) && !r.Has(CauseUnconfirmed) {
		return false
	}
	e.addCause(CauseExpected)
	return true
}
