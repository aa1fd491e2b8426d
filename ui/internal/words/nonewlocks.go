package words

import (
	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
)

// withoutNewLocks is the brief of a deployment whose readable nodes reject new locks.
func (b Briefing) withoutNewLocks() Brief {
	s := b.Snapshot
	r := Brief{
		Head: Fact{Label: NoNewLocksWord(s), Text: NoNewLocks(s)},
		Do:   Fact{Text: "Press " + b.findingsKey() + " for the cause and the fix."},
	}
	scope, effect, _ := s.Rejects()
	if scope != inspect.RejectsDlock {
		return r
	}

	r.Head.Text = Prose(effect)
	end := QuarantineEnd(s)
	if end.After(b.Now) {
		r.Head.Text += " for about " + text.SteadyBound(end.Sub(b.Now))
		r.Do.Text = "Wait, or press " + b.findingsKey() + " for details."
	}
	if IsQuarantinedInOutage(s) {
		r.Do.Text = "Restore the nodes that are down: a quarantine ends only once enough other nodes are up."
		r.Do.Short = "Restore the nodes that are down, so that the quarantine can end."
	}
	r.Facts = []Fact{{
		Label: "note",
		Text:  "other clients (plain SET NX) can still acquire locks",
		Short: "other clients can still acquire locks",
	}}
	return r
}

// severeNodeFinding returns the worst finding about the nodes that the head of the brief does not state, or nil.
func severeNodeFinding(s *inspect.Snapshot) *inspect.SharedFinding {
	scope, _, _ := s.Rejects()
	for _, f := range inspect.Shared(s.Findings) {
		isQuarantine := f.ID == evidence.FindingQuarantine || f.ID == evidence.FindingForgot
		isStated := isQuarantine && scope == inspect.RejectsDlock
		if f.Severity == inspect.High && !isStated {
			return &f
		}
	}
	return nil
}
