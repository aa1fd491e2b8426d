package words

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// explain puts the finding behind a lock's status at the head of its brief, with that finding's advice. It returns the
// finding's ID, or "" if there is none.
func explain(r *Brief, l *inspect.Lock, s inspect.Status) (findingID string) {
	f := leading(l, s)
	switch {
	case s.Name == inspect.StatusHot && l.OnRedis():
		r.Head.Text = whyHot
		return ""
	case f == nil:
		return ""
	case f.ID != string(l.State):
		r.Head.Text = Prose(f.Text)
	}
	r.Do.Text = Prose(f.Advice)
	return f.ID
}

// leading is the finding behind a lock's status, else the worst that asks for action.
func leading(l *inspect.Lock, s inspect.Status) *inspect.Finding {
	id := string(s.Name)
	if s.Name == inspect.StatusTwoHolders {
		id = evidence.FindingOverrun
		if s.Unconfirmed {
			id = evidence.FindingRetaken
		}
	}
	if f := findingOf(l, id); f != nil {
		return f
	}

	isPlainHold := !s.Problem() && l.State == inspect.Held && l.IsCertain()
	for i, f := range l.Findings {
		// Age alone is not a problem, and nodes that are down are reported for the deployment.
		needsAction := f.Severity != inspect.Low && f.ID != evidence.FindingStuck && f.ID != evidence.FindingDegraded
		if !isPlainHold || needsAction {
			return &l.Findings[i]
		}
	}
	return nil
}

// findingOf returns a lock's finding with an ID, or nil.
func findingOf(l *inspect.Lock, id string) *inspect.Finding {
	if i := slices.IndexFunc(l.Findings, func(f inspect.Finding) bool { return f.ID == id }); i >= 0 {
		return &l.Findings[i]
	}
	return nil
}

// nodeFinding returns a snapshot's finding with an ID, or nil.
func nodeFinding(s *inspect.Snapshot, id string) *inspect.NodeFinding {
	if i := slices.IndexFunc(s.Findings, func(f inspect.NodeFinding) bool { return f.ID == id }); i >= 0 {
		return &s.Findings[i]
	}
	return nil
}
