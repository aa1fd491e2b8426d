package judge

import (
	"fmt"
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Margin summarises the held locks that survive the fewest node failures, among those that are missing on a
// readable node. The number of nodes that are up overstates what these survive. The zero Margin has no
// locks.
type Margin struct {
	// Locks is how many locks survive Spare node failures and no more.
	Locks, Spare int

	nodes     []string // in the order of the locks' copies
	stored    []int    // how many of the locks each node stores
	uncertain bool     // a node that could not be read may store one of them too
}

// Add counts a lock if its margin is no larger than that of the locks counted so far.
func (m *Margin) Add(l *Lock) { m.AddAlike(l, 1) }

// AddAlike is [Margin.Add] for n locks with the same votes.
func (m *Margin) AddAlike(l *Lock, n int) {
	spare := l.Votes.Agree - l.Votes.Need
	if l.State != Held || l.Votes.Agree == l.Votes.Of {
		return
	}
	if m.Locks > 0 && spare > m.Spare {
		return
	}
	// The nodes of a hot lock are read at different times, so its votes show no margin.
	if !l.IsCertain() || l.Hot() {
		return
	}
	mayBeRace := spare == 0 && !l.Has(Degraded)
	if mayBeRace || !l.isLackedByNode() {
		return
	}

	if m.Locks == 0 || spare < m.Spare {
		*m = Margin{Spare: spare, nodes: l.nodes(func(*Copy) bool { return true }), stored: make([]int, len(l.Copies))}
	}
	m.Locks += n
	for i := range min(len(l.Copies), len(m.stored)) {
		if l.Copies[i].Answer == AnswerHeld {
			m.stored[i] += n
		}
	}
	m.uncertain = m.uncertain || len(l.unread()) > 0
}

// voters are the nodes that store any of the locks.
func (m Margin) voters() (names []string) {
	for i, n := range m.stored {
		if n > 0 {
			names = append(names, m.nodes[i])
		}
	}
	return names
}

// String is a clause such as "26 locks lose quorum if n1, n3 or n4 fails", or "" for no locks.
func (m Margin) String() string {
	if m.Locks == 0 {
		return ""
	}
	lose := func(n int) string {
		if m.uncertain {
			return fmt.Sprintf("%d %s may lose quorum", n, plural(n, "lock", "locks"))
		}
		return fmt.Sprintf("%d %s quorum", n, plural(n, "lock loses", "locks lose"))
	}
	sameNodes := !slices.ContainsFunc(m.stored, func(n int) bool { return n != 0 && n != m.Locks })
	switch {
	case m.Spare == 0 && sameNodes:
		return lose(m.Locks) + " if " + either(m.voters()) + " fails"
	case m.Spare == 0:
		return "up to " + lose(slices.Max(m.stored)) + " if " + either(m.voters()) + " fails"
	case sameNodes:
		return fmt.Sprintf("%s if %d of %s fail", lose(m.Locks), m.Spare+1, list(m.voters()))
	}
	return fmt.Sprintf("up to %s if %d nodes fail", lose(m.Locks), m.Spare+1)
}

// bareQuorum finds the locks that have no vote to spare although more nodes are up.
func bareQuorum(locks []*Lock) (f NodeFinding, found bool) {
	var m Margin
	mayStay := false
	for _, l := range locks {
		if l.Has(Degraded) {
			m.Add(l)
			mayStay = mayStay || l.MayStayDegraded()
		}
	}
	if m.Locks == 0 {
		return f, false
	}
	f.Finding = Finding{
		ID: evidence.FindingBareQuorum, Severity: Medium, Text: m.String() + ".",
		Advice: "Do not restart these nodes while the locks are held.",
	}
	if mayStay {
		f.Advice += " Most libraries do not recreate a key that a node has lost, so let a leader acquire its lock again."
	}
	f.Nodes = m.voters()
	return f, true
}

// isLackedByNode reports whether a node was read and does not store the first owner's token.
func (l *Lock) isLackedByNode() bool {
	for i := range l.Copies {
		answer := l.Copies[i].Answer
		if answer == AnswerFree || answer == AnswerOther {
			return true
		}
	}
	return false
}

// unread lists the nodes that are reachable and may store the lock unseen.
func (l *Lock) unread() []string {
	return l.nodes(func(c *Copy) bool { return c.Answer == AnswerDenied || c.Answer == AnswerPending })
}

// restoresCopies reports whether the lock's library is known to restore missing copies when it
// renews. Of two candidate libraries, Habits has what either one may do.
func (l *Lock) restoresCopies() bool {
	known := l.Confidence >= dialect.Likely && (len(l.Candidates) == 0 || slices.Contains(l.Candidates, l.Library))
	return known && (l.Library == dialect.Dlock || l.Habits.Recreates)
}

// MayStayDegraded reports whether a vote that the lock lacks may be missing for good: the lock may be a leader's, whose
// hold does not end, and its library is not known to restore copies. A job's lock regains it with the next hold.
func (l *Lock) MayStayDegraded() bool {
	if l.restoresCopies() || l.Stated.IsJob() {
		return false
	}
	return l.Stated.IsLeader() || l.isElection() || l.Renewals > 0 || l.Renewing()
}

func (c *Case) degradedText() string {
	l := c.lock
	voters := l.nodes(func(c *Copy) bool { return c.Answer == AnswerHeld })
	if unread := l.unread(); len(unread) > 0 {
		return fmt.Sprintf("Found on %d of %d nodes, the minimum for quorum. dlock could not read %s, so it may have more votes.",
			l.Votes.Agree, l.Votes.Of, list(unread))
	}
	return fmt.Sprintf("Only %d of %d nodes %s the lock: quorum is lost if %s fails.",
		l.Votes.Agree, l.Votes.Of, plural(l.Votes.Agree, "stores", "store"), either(voters))
}

func (c *Case) degradedAdvice() string {
	l := c.lock
	advice := "Do not restart any node that stores it."
	unread := l.unread()
	unknownNodes := l.Untold()
	switch {
	case len(unread) > 0:
		return "Do not restart any node that stores it until dlock can read the others."
	case len(unknownNodes) > 0:
		advice = "Restore the unreachable nodes, and do not restart any others."
	}
	occupied := l.nodes(func(c *Copy) bool { return c.Answer == AnswerOther })
	switch {
	case l.MayStayDegraded():
		return advice + " The client library might not recreate lost keys, so let a leader acquire the lock again."
	case !l.restoresCopies():
		return advice
	case len(occupied) > 0:
		return advice + " The holder cannot get the vote of " + list(occupied) + " until another token there expires or is released."
	case l.Library == dialect.Dlock:
		return advice + " A renewal restores the key on nodes that lack it, unless they restarted recently."
	}
	return advice + " On renewal, " + l.Library + " restores the key on nodes that lack it."
}
