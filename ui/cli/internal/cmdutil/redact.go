package cmdutil

import (
	"slices"

	"dlock/inspect"
	"dlock/lockcore/node"
)

// redactor takes passwords out of texts that servers and libraries wrote, also
// where they did not come as an error of a node.
type redactor struct{ node.Secrets }

// snapshot returns s with every text that a server or the network wrote
// redacted. Keys and tokens stay: they are identity. The original is not
// changed, since snapshots are shared.
func (r redactor) snapshot(s inspect.Snapshot) inspect.Snapshot {
	if r.None() {
		return s
	}
	s.Target.Nodes, _ = redacted(r, s.Target.Nodes, func(n *inspect.NodeStatus) *string { return &n.Error })
	s.Events, _ = r.events(s.Events)
	s.Locks = r.locks(s.Locks)
	s.Findings, _ = redacted(r, s.Findings, func(f *inspect.NodeFinding) *string { return &f.Text })
	s.Findings, _ = redacted(r, s.Findings, func(f *inspect.NodeFinding) *string { return &f.Undated })
	return s
}

// locks returns the locks with their texts redacted. The list and its locks are not
// changed.
func (r redactor) locks(list []*inspect.Lock) []*inspect.Lock {
	return replaced(list, func(i int) *inspect.Lock { return r.lock(list[i]) })
}

// changedLocks is like locks for one snapshot after another, and reads only the locks that changed.
func (r redactor) changedLocks(kept *inspect.LockTable[*inspect.Lock], list []*inspect.Lock) []*inspect.Lock {
	if r.None() {
		return list
	}
	kept.Update(list, nil, r.lock)
	return replaced(list, func(i int) *inspect.Lock { return kept.Values[i] })
}

// lock returns a redacted copy, or nil if the lock has no secret.
func (r redactor) lock(l *inspect.Lock) *inspect.Lock {
	copies, inCopies := redacted(r, l.Copies, func(c *inspect.Copy) *string { return &c.Error })
	findings, inFindings := redacted(r, l.Findings, func(f *inspect.Finding) *string { return &f.Text })
	history, inHistory := r.events(l.History)
	if !inCopies && !inFindings && !inHistory {
		return nil
	}
	clean := *l
	clean.Copies = copies
	clean.Findings = findings
	clean.History = history
	return &clean
}

// replaced returns the list itself, or a copy if by returns a lock for some index.
func replaced(list []*inspect.Lock, by func(i int) *inspect.Lock) []*inspect.Lock {
	copied := false
	for i := range list {
		if clean := by(i); clean != nil {
			if !copied {
				list = slices.Clone(list)
				copied = true
			}
			list[i] = clean
		}
	}
	return list
}

func (r redactor) result(res inspect.Result) inspect.Result {
	res.Nodes, _ = redacted(r, res.Nodes, func(n *inspect.NodeOutcome) *string { return &n.Detail })
	res.Plan.Steps, _ = redacted(r, res.Plan.Steps, func(s *inspect.Step) *string { return &s.Why })
	return res
}

// events also redacts the reasons, from which the texts were written.
func (r redactor) events(list []inspect.Event) ([]inspect.Event, bool) {
	clean, changed := redacted(r, list, func(e *inspect.Event) *string { return &e.Text })
	for i := 0; changed && i < len(list); i++ {
		if e := &clean[i]; e.Reason != nil && e.Text != list[i].Text {
			why := *e.Reason
			why.Note = r.Redact(why.Note)
			why.From = r.Redact(why.From)
			why.Operator = r.Redact(why.Operator)
			e.Reason = &why
		}
	}
	return clean, changed
}

// redacted redacts one text of each element: text points to it. It returns the
// list itself while nothing has changed, a new list as soon as something has.
func redacted[T any](r redactor, list []T, text func(*T) *string) (clean []T, changed bool) {
	for i := range list {
		old := *text(&list[i])
		one := r.Redact(old)
		if one == old {
			continue
		}
		if !changed {
			list = slices.Clone(list)
			changed = true
		}
		*text(&list[i]) = one
	}
	return list, changed
}

func (f *Factory) redactor() redactor {
	return redactor{f.Settings.Secrets()}
}
