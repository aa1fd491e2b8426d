package tui

import (
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/ui/words"
)

// What a filter means in the lists of nodes, findings, owners and in the timeline.

func (t *filterTerm) node(n *inspect.NodeStatus) bool {
	state := string(words.NodeState(n.State))
	switch t.field {
	case "":
		return t.in(n.Name, n.Addr, state, n.Role, n.Version, n.Eviction, n.Error)
	case "node":
		return t.names(n.Name)
	case "state":
		return t.in(state, string(n.State))
	case "is":
		return strings.HasPrefix("trouble", t.value) && (n.State != inspect.NodeUp || n.Error != "")
	}
	return false
}

// finding reports whether a finding passes; l is the lock it is about, or nil.
func (f filter) finding(r *findingRow, l *inspect.Lock) bool {
	return f.passes(func(t *filterTerm) bool {
		switch {
		case t.field == "finding":
			return t.in(r.ID)
		case t.field == "" && (t.in(r.ID, r.Text, severityWord(r)) || t.in(r.nodes...) || t.in(r.alike...)):
			return true
		case l != nil:
			return t.lock(l, &f)
		}
		return t.field == "node" && (slices.ContainsFunc(r.nodes, t.names) || slices.ContainsFunc(r.alike, t.names))
	})
}

// owners are the groups that pass, by their name or by one of their locks. A group
// stays whole, since X releases all that its row counts.
func (f filter) owners(groups []ownerGroup, locks []*inspect.Lock) []ownerGroup {
	found := make(map[*filterTerm]map[inspect.ID]bool)
	return keep(f, groups, func(t *filterTerm, g *ownerGroup) bool {
		switch t.field {
		case "":
			return t.in(g.name) || slices.ContainsFunc(g.locks, func(c claim) bool { return t.in(c.lock.Key) })
		case "owner":
			return t.in(g.name) || t.value == "?" && g.name == ""
		}
		if found[t] == nil {
			found[t] = make(map[inspect.ID]bool)
			for _, l := range locks {
				if t.lock(l, &f) {
					found[t][l.ID] = true
				}
			}
		}
		return slices.ContainsFunc(g.locks, func(c claim) bool { return found[t][c.lock] })
	})
}

// stories is a snapshot with the locks that pass, and all events of these. A lock
// passes by its former owners too, who are on its lane.
func (f filter) stories(s *inspect.Snapshot) *inspect.Snapshot {
	if f.empty() {
		return s
	}
	past := make(map[string]*inspect.Lock)
	for i := range s.Events {
		e := &s.Events[i]
		if past[e.Key] == nil {
			past[e.Key] = &inspect.Lock{ID: inspect.ID{Key: e.Key}, State: inspect.Expired}
		}
		if l := past[e.Key]; e.Owner != "" && (l.Owners == nil || l.Owners[len(l.Owners)-1].Name != e.Owner) {
			l.Owners = append(l.Owners, inspect.Owner{Name: e.Owner, Token: e.Token})
		}
	}
	passed := make(map[string]bool, len(past))
	for key, l := range past {
		passed[key] = f.lock(l)
	}
	out := *s
	out.Locks = nil
	for _, l := range s.Locks {
		before := past[l.ID.Key]
		ok := f.passes(func(t *filterTerm) bool {
			return t.lock(l, &f) || before != nil && (t.field == "" || t.field == "owner") && t.lock(before, &f)
		})
		if ok {
			out.Locks = append(out.Locks, l)
		}
		if before != nil {
			passed[l.ID.Key] = ok
		}
	}
	out.Events = slices.DeleteFunc(slices.Clone(s.Events), func(e inspect.Event) bool { return e.Key != "" && !passed[e.Key] })
	return &out
}

// ofLocks is the filter for the list of locks that leaves those of a row of findings.
func (f filter) ofLocks(r *findingRow) string {
	terms := []string{"finding:" + r.ID}
	for _, t := range f.terms {
		aboutFinding := t.field == "finding" || t.field == "" && !t.in(r.lock.Key) && t.in(r.ID, r.Text, severityWord(r))
		if !aboutFinding {
			terms = append(terms, t.typed)
		}
	}
	return strings.Join(terms, " ")
}

// severityWord is the severity of a finding as its row has it.
func severityWord(r *findingRow) string {
	return pick(r.Severity == inspect.Low, "note", string(r.Severity))
}
