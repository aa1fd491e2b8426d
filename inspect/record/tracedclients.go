package record

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"dlock/inspect"
)

// TracedUse is a client that samples showed to hold a lock or to wait for it. From is
// the earliest time at which it was seen, and At the latest.
type TracedUse struct {
	inspect.TracedClient
	Key    string
	Holder bool
	From   time.Time
}

// maxTracedClients bounds the holders, and the waiters, that a summary keeps of one lock. The one
// that was seen for the shortest time makes room.
const maxTracedClients = 20

// addTracedClients adds the trace results that a lock has in one snapshot.
func (m *summing) addTracedClients(l *inspect.Lock) {
	for _, c := range l.TraceResult.Holders {
		m.addUse(TracedUse{c, l.ID.Key, true, c.At})
	}
	for _, c := range l.TraceResult.Waiters {
		m.addUse(TracedUse{c, l.ID.Key, false, c.At})
	}
}

func (m *summing) addUse(use TracedUse) {
	uses := m.uses[use.Key]
	isSameClient := func(u TracedUse) bool { return u.Holder == use.Holder && u.Addr == use.Addr && u.Token == use.Token }
	if i := slices.IndexFunc(uses, isSameClient); i >= 0 {
		use.Certain = use.Certain || uses[i].Certain && !use.Holder // a waiter that was confirmed once stays confirmed
		uses[i].TracedClient = use.TracedClient
		return
	}

	sameRole := slices.DeleteFunc(slices.Clone(uses), func(u TracedUse) bool { return u.Holder != use.Holder })
	if len(sameRole) >= maxTracedClients {
		briefest := slices.MinFunc(sameRole, func(a, b TracedUse) int {
			return cmp.Compare(a.At.Sub(a.From), b.At.Sub(b.From))
		})
		uses = slices.DeleteFunc(uses, func(u TracedUse) bool { return u == briefest })
		m.out.HeardCut = true
	}
	m.uses[use.Key] = append(uses, use)
}

// endTracedClients adds the traced clients to the summary, beginning with the locks that have most waiters.
func (m *summing) endTracedClients() {
	waiters := make(map[string]int)
	for key, uses := range m.uses {
		for _, u := range uses {
			waiters[key] += u.Count
		}
	}

	byWaiters := func(a, b string) int { return cmp.Or(waiters[b]-waiters[a], cmp.Compare(a, b)) }
	for _, key := range slices.SortedFunc(maps.Keys(waiters), byWaiters) {
		m.out.Heard = append(m.out.Heard, m.uses[key]...)
	}
}
