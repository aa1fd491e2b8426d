package lockinfo

import (
	"cmp"
	"maps"
	"slices"

	"dlock/inspect"
	"dlock/inspect/release"
)

// Marks are the locks that the user has selected for a bulk action. A mark has the lock's identity
// and the token that was on screen, so that it follows the lock through any reordering and never
// passes to the next holder. The zero value is usable.
type Marks struct {
	Tokens map[inspect.ID]string
	// overdue has the marks that were set because their locks were overdue, and that last only as long.
	overdue map[inspect.ID]bool
}

func (m *Marks) Len() int { return len(m.Tokens) }

func (m *Marks) Has(id inspect.ID) bool {
	_, ok := m.Tokens[id]
	return ok
}

// Add marks a lock; one that is marked already keeps its token.
func (m *Marks) Add(l *inspect.Lock) {
	if !m.Has(l.ID) {
		m.Set(l.ID, SoleToken(l))
	}
}

// AddOverdue marks a lock of a snapshot if release --if-overdue would select it, and reports whether it would.
func (m *Marks) AddOverdue(s *inspect.Snapshot, l *inspect.Lock) bool {
	selected := isSelectedAsOverdue(s, l)
	if selected {
		m.Add(l)
		m.setOverdue(l.ID)
	}
	return selected
}

func isSelectedAsOverdue(s *inspect.Snapshot, l *inspect.Lock) bool {
	return release.Conditions{Overdue: true, List: true}.Exclusion(l, s.Groups.Of(l.ID.Key), s.At) == release.Selected
}

func (m *Marks) setOverdue(id inspect.ID) {
	if m.overdue == nil {
		m.overdue = make(map[inspect.ID]bool)
	}
	m.overdue[id] = true
}

// Set marks a lock as a token holds it, "" for the owner that is found.
func (m *Marks) Set(id inspect.ID, token string) {
	if m.Tokens == nil {
		m.Tokens = make(map[inspect.ID]string)
	}
	if !m.Has(id) {
		delete(m.overdue, id)
	}
	m.Tokens[id] = token
}

// Join marks what others mark, as they do.
func (m *Marks) Join(others Marks) {
	for id, token := range others.Tokens {
		m.Set(id, token)
		if others.overdue[id] {
			m.setOverdue(id)
		}
	}
}

func (m *Marks) Remove(id inspect.ID) { delete(m.Tokens, id) }

func (m *Marks) Clear() { *m = Marks{} }

// DropUncertain drops the marks of keys that may be data, and counts them.
func (m *Marks) DropUncertain(s *inspect.Snapshot) int {
	before := m.Len()
	for _, l := range s.Locks {
		if !l.IsCertain() {
			m.Remove(l.ID)
		}
	}
	return before - m.Len()
}

// Prune drops the marks of locks that are gone, or were marked as overdue and have been renewed or acquired
// since. A lock that is not listed is gone only if everything could be seen.
func (m *Marks) Prune(s *inspect.Snapshot) {
	if m.Len() == 0 {
		return
	}
	listed := make(map[inspect.ID]bool, m.Len())
	for i := range s.Locks {
		l := s.Locks[i]
		switch {
		case !m.Has(l.ID):
		case l.State == inspect.Expired, l.State == inspect.Held && m.overdue[l.ID] && !isSelectedAsOverdue(s, l):
			m.Remove(l.ID)
		default:
			listed[l.ID] = true
		}
	}
	if s.Complete {
		maps.DeleteFunc(m.Tokens, func(id inspect.ID, _ string) bool { return !listed[id] })
	}
}

// Locks returns the marked locks as the snapshot has them, in its order, and
// after them those it does not list.
func (m *Marks) Locks(s *inspect.Snapshot) []*inspect.Lock {
	out := make([]*inspect.Lock, 0, m.Len())
	missing := maps.Clone(m.Tokens)
	for i := range s.Locks {
		if id := s.Locks[i].ID; m.Has(id) {
			out = append(out, s.Locks[i])
			delete(missing, id)
		}
	}
	for _, id := range slices.SortedFunc(maps.Keys(missing), compareID) {
		out = append(out, &inspect.Lock{ID: id})
	}
	return out
}

func compareID(a, b inspect.ID) int {
	return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.DB, b.DB))
}
