package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dlock/inspect/evidence"
)

// This file derives which session blocks which from one read of pg_locks. pg_blocking_pids gives
// the same result, but locks the server's whole lock table once for each waiter. The results differ
// after the deadlock detector has reordered a queue, which pg_locks does not show.

type modes uint8

const (
	accessShare modes = 1 << iota
	rowShare
	rowExclusive
	shareUpdateExclusive
	share
	shareRowExclusive
	exclusive
	accessExclusive
)

// modeTable is PostgreSQL's table of conflicting lock modes, in the order of the constants.
var modeTable = [...]struct {
	name      string
	conflicts modes
}{
	{"AccessShareLock", accessExclusive},
	{"RowShareLock", exclusive | accessExclusive},
	{"RowExclusiveLock", share | shareRowExclusive | exclusive | accessExclusive},
	{"ShareUpdateExclusiveLock", ^(accessShare | rowShare | rowExclusive)},
	{"ShareLock", ^(accessShare | rowShare | share)},
	{"ShareRowExclusiveLock", ^(accessShare | rowShare)},
	{"ExclusiveLock", ^accessShare},
	{"AccessExclusiveLock", ^modes(0)},
}

func modeOf(name string) modes {
	for i := range modeTable {
		if modeTable[i].name == name {
			return 1 << i
		}
	}
	return 0
}

// conflicts are the modes that conflict with any of m.
func (m modes) conflicts() (all modes) {
	for i := range modeTable {
		if m&(1<<i) != 0 {
			all |= modeTable[i].conflicts
		}
	}
	return all
}

func (m modes) String() string {
	var names []string
	for i := range modeTable {
		if m&(1<<i) != 0 {
			names = append(names, modeTable[i].name)
		}
	}
	return strings.Join(names, ", ")
}

// keepBlockers drops the holders whose modes conflict with no waiter. It also drops those who wait
// for a stronger mode, and the workers of a parallel query, unless no holder would be left.
func (l *lock) keepBlockers() {
	var wanted modes
	for _, w := range l.waiters {
		wanted |= modeOf(w.wait.mode)
	}
	l.holders = slices.DeleteFunc(l.holders, func(h hold) bool { return h.modes&wanted.conflicts() == 0 })

	secondary := func(h hold) bool { return h.awaits == l || h.backend == parallelWorker }
	if slices.ContainsFunc(l.holders, func(h hold) bool { return !secondary(h) }) {
		l.holders = slices.DeleteFunc(l.holders, secondary)
	}
}

const parallelWorker = "parallel worker"

// group is the session that represents a parallel query. Its processes do not block each other, and
// the leader waits for what a worker waits for.
func (s *session) group() *session { return cmp.Or(s.leader, s) }

// advanceHolders corrects the order of arrival as the server does: a waiter that holds the lock
// in another mode goes before the first waiter that it blocks.
func (l *lock) advanceHolders() {
	for i, s := range l.waiters {
		held := l.granted[s]
		if held == 0 {
			continue
		}
		isBlocked := func(w *session) bool { return modeOf(w.wait.mode).conflicts()&held != 0 }
		if at := slices.IndexFunc(l.waiters[:i], isBlocked); at >= 0 {
			copy(l.waiters[at+1:], l.waiters[at:i])
			l.waiters[at] = s
		}
	}
}

// blockers are the holders that a session waits for: by its own mode, or by the mode of a waiter
// that it is queued behind. Where the modes single out none, as on a row, they are all holders.
func (s *session) blockers() []*session {
	l := s.awaits
	if l == nil || s.blockedBy != nil {
		return s.blockedBy
	}

	blocking := modeOf(s.wait.mode).conflicts()
	for _, ahead := range slices.Backward(l.waiters[:slices.Index(l.waiters, s)]) {
		if m := modeOf(ahead.wait.mode); (m|l.granted[ahead])&blocking != 0 {
			blocking |= m.conflicts()
		}
	}

	all := !slices.ContainsFunc(l.holders, func(h hold) bool { return h.group() != s && h.modes&blocking != 0 })
	for _, h := range l.holders {
		if h.group() != s && (all || h.modes&blocking != 0) {
			s.blockedBy = append(s.blockedBy, h.group())
		}
	}
	return s.blockedBy
}

// root is a session at the end of a chain of waits, and the lock by which it blocks the chain.
type root struct {
	*session
	of *lock
}

// findRoots follows the waits of a session to the holders that wait for no listed lock.
// A deadlock has none.
func (s *session) findRoots() (roots []root) {
	seen := map[*session]bool{s: true}
	for queue := []*session{s}; len(queue) > 0; queue = queue[1:] {
		for _, next := range queue[0].blockers() {
			switch {
			case seen[next]:
			case next.awaits == nil:
				roots = append(roots, root{next, queue[0].awaits})
			default:
				queue = append(queue, next)
			}
			seen[next] = true
		}
	}
	return roots
}

// rootBlocker names the root blockers of a session; "" if it does not wait, or none is known.
func (s *session) rootBlocker() string {
	if s.roots == nil {
		s.roots = new(nameRoots(s.findRoots()))
	}
	return *s.roots
}

// rank is 0 for a holder that blocks the first waiter, else 1. Releasing only the latter, such
// as an idle reader beside a writer, does not move the queue.
func (l *lock) rank(h hold) int {
	if len(l.waiters) > 0 && h.modes&modeOf(l.waiters[0].wait.mode).conflicts() == 0 {
		return 1
	}
	return 0
}

// rootHolders names the holders of the best rank that do not wait themselves; "" if all do.
func (l *lock) rootHolders() string {
	var roots []root
	for _, h := range l.holders {
		if h.awaits == nil && l.rank(h) == l.rank(l.holders[0]) {
			roots = append(roots, root{session: h.session})
		}
	}
	return nameRoots(roots)
}

// nameRoots names the most likely culprit and counts the others. A running statement ends by
// itself, so the session that has been idle longest comes first.
func nameRoots(roots []root) string {
	if len(roots) == 0 {
		return ""
	}
	r := slices.MinFunc(roots, func(a, b root) int {
		aStays := a.idle() || a.prepared()
		bStays := b.idle() || b.prepared()
		switch {
		case aStays == bStays:
			return a.changed.Compare(b.changed)
		case aStays:
			return -1
		}
		return 1
	})

	name := r.owner()
	if !r.prepared() {
		name += " (" + strings.TrimSuffix(fmt.Sprintf("backend PID %d, %s", r.pid, r.state), ", ") + ")"
	}
	if r.of != nil {
		name += " on " + r.of.key
	}
	if len(roots) > 1 {
		name += fmt.Sprintf(", and %d more", len(roots)-1)
	}
	return name
}

// describeQueue gives the modes in conflict, and the statement at the head of the queue.
func (l *lock) describeQueue() []evidence.Detail {
	var held modes
	for _, h := range l.holders {
		held |= h.modes
	}

	first := l.waiters[0]
	text := fmt.Sprintf("%s (backend PID %d) requests %s", first.owner(), first.pid, first.wait.mode)
	if query := withoutLiterals(first.query); query != "" && !first.hidden() {
		text += ": " + query
	}
	return []evidence.Detail{{Label: "granted", Text: held.String()}, {Label: "first", Text: text}}
}
