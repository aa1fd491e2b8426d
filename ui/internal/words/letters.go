package words

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Letters remembers which letter each owner of a lock was shown with. Owners are ordered by votes,
// so their places change while the user decides whom to release. The zero value is ready to use.
type Letters struct{ tokens map[inspect.ID][]string }

const (
	alphabet      = 26
	letteredLocks = 4096 // how many locks are remembered
)

// OwnerLetter is the letter of the i-th of a lock's owners.
func (v Voice) OwnerLetter(l *inspect.Lock, i int) text.Safe {
	if v.Letters == nil || len(l.Owners) > alphabet {
		return Letter(i)
	}
	return Letter(slices.Index(v.Letters.assign(l), l.Owners[i].Token))
}

// assign gives new owners the next letters, and returns the lock's tokens by letter.
// Letters start again at A once all earlier owners are gone, or after Z.
func (m *Letters) assign(l *inspect.Lock) []string {
	tokens := m.tokens[l.ID]
	var all, added []string
	for i := range l.Owners {
		token := l.Owners[i].Token
		all = append(all, token)
		if !slices.Contains(tokens, token) {
			added = append(added, token)
		}
	}
	if len(added) == 0 {
		return tokens
	}
	tokens = append(tokens, added...)
	if len(added) == len(all) || len(tokens) > alphabet {
		tokens = all
	}
	if m.tokens == nil || len(m.tokens) >= letteredLocks {
		m.tokens = make(map[inspect.ID][]string)
	}
	m.tokens[l.ID] = tokens
	return tokens
}
