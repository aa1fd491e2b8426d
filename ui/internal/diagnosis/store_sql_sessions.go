package diagnosis

import (
	"cmp"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/stores"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// This file has what differs for the locks of SQL sessions.

// KnownName returns a readable name for an SQL advisory lock, whose key has only a number, or "". The result is the
// text from which the number was derived, or else the name of the program that is known to use this number.
func KnownName(l *inspect.Lock) string {
	if stores.Of(l.Habits.Store).SQL == 0 {
		return ""
	}
	isNumber := strings.Trim(l.ID.Key[strings.LastIndexByte(l.ID.Key, '/')+1:], "-,0123456789") == ""
	hasProgram := l.Library != dialect.Unknown && l.Confidence != dialect.Possible
	if isNumber && hasProgram {
		return cmp.Or(l.AdvisoryName(), l.Library)
	}
	return l.AdvisoryName()
}

// keyWithName returns a lock's key, followed by its [KnownName] if it has one. The key stays, since commands need it.
func keyWithName(v words.Voice, l *inspect.Lock) text.Safe {
	name := KnownName(l)
	if name == "" {
		return v.Key(l.ID.Key)
	}
	return v.Key(l.ID.Key) + " (" + text.Name(name) + ")"
}

// standsForTransaction reports whether a lock is dlock's entry for a whole open transaction.
func standsForTransaction(l *inspect.Lock) bool {
	return l.Kind == dialect.Object && l.State == inspect.Held && strings.Contains(l.ID.Key, "/transaction:")
}

// isTransaction reports whether the lock is dlock's entry for a whole open transaction, listed only because that
// transaction is old. Clients that the transaction blocks are counted on the rows and tables that it has locked, not on
// this entry.
func (c Case) isTransaction() bool { return standsForTransaction(c.Lock) && !c.Demand.Any() }

const transactionHolds = "It keeps its row locks, and blocks an ALTER of any table that it has used"

// heldByOldTransaction is the verdict on an SQL lock that raises no alarm, and whose transaction is old but still busy.
// It is printed after the lock's key.
func (c Case) heldByOldTransaction() text.Safe {
	switch {
	case c.isTransaction():
		return "is a long-running transaction. " + transactionHolds
	case len(c.Lock.Owners) == 0:
		return "may be held by a long-running transaction"
	}
	return "is held by a long-running transaction"
}

// heldWhileIdle is the verdict on an SQL lock that raises no alarm, and whose session is idle. It is printed after the
// lock's key.
func (c Case) heldWhileIdle() text.Safe {
	switch {
	case c.isTransaction():
		return "is an idle transaction. " + transactionHolds
	case len(c.Lock.Owners) == 0:
		return "may be held by an idle transaction"
	}
	return "is held by an idle session. It may have been leaked, or belong to a leader or a running migration"
}

func (c Case) hasLongStatement() bool { return c.Lock.EndStatement() != "" }

// isOnlyLongRunning reports whether nothing but the age of a transaction or a statement makes the lock a suspect.
func (c Case) isOnlyLongRunning() bool {
	return c.isTransaction() || c.hasLongStatement() && !c.Suspect()
}

const statementRunsOn = "A statement can keep running, with its locks, after its client has exited."

// cancelStatement is the step for a long-running statement. The SQL that cancels the statement goes into Advice, since
// Commands may have only shell commands.
func (c explainedLock) cancelStatement() Step {
	cancel := "cancel it in psql: " + text.Clean(c.Lock.EndStatement())
	return Step{
		Kind:       StepCheck,
		Advice:     statementRunsOn + " If " + c.holderName() + " has exited, or the statement is stuck, " + cancel,
		Short:      "If the statement is stuck, cancel it in psql",
		Background: statementRunsOn + " To cancel it: " + text.Clean(c.Lock.EndStatement()),
	}
}

// sessionFacts describe the session of the lock's only holder, and the statement that it is running. Only a lock that
// the user has chosen gets them.
func (c explainedLock) sessionFacts() (facts []Fact) {
	session := c.Lock.HolderSession()
	if !c.Named || session.Description == "" {
		return nil
	}
	facts = append(facts, Fact{AboutSession, words.Prose(session.Description)})
	if session.Statement != "" {
		facts = append(facts, Fact{AboutRunning, words.Prose(session.Statement)})
	}
	return facts
}

// sessionOf identifies the session of a lock's first holder, or is "". A token has the form SESSION or
// SESSION/TRANSACTION.
func sessionOf(l *inspect.Lock) string {
	holder, _ := l.Holder()
	session, _, _ := strings.Cut(holder.Token, "/")
	return session
}

// dropExplainedTransactions removes an open transaction from the suspects if its session holds a lock that is already
// among the problems. The answer would otherwise report the same session twice.
func (s *Survey) dropExplainedTransactions() {
	s.Suspects = slices.DeleteFunc(s.Suspects, func(c *Case) bool {
		hasSameHolder := func(p *Case) bool {
			return len(p.Lock.Holders()) == 1 && sessionOf(p.Lock) == sessionOf(c.Lock)
		}
		return c.isTransaction() && slices.ContainsFunc(s.Problems, hasSameHolder)
	})
}

// lockToRelease returns the lock to name in the release command, and a note on it. For a row or table with an idle
// holder it prefers the holder's transaction, since the server lists a row or table only while a client waits for it.
func (c explainedLock) lockToRelease() (_ *inspect.Lock, note text.Safe) {
	isIdleOnRowOrTable := c.Holder.Idle && dialect.ListedWhileAwaited(c.Lock.Kind)
	if !isIdleOnRowOrTable || c.isTransaction() || c.Demand.LongWait(c.now) {
		return c.Lock, ""
	}
	for _, l := range c.Snapshot.Locks {
		if standsForTransaction(l) && sessionOf(l) == sessionOf(c.Lock) {
			return l, ""
		}
	}
	return c.Lock, "The release finds this key only while a client waits."
}
