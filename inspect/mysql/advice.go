package mysql

import (
	"cmp"
	"fmt"
	"strings"

	"dlock/inspect/dialect"
)

// howToFree has a KILL statement only for a holder that the server has named.
func (c *catalog) howToFree(l *lock) string {
	root := l.rootBlocker()
	switch {
	case len(l.holders) == 0:
		return c.whyNoHolder(l) + l.howToEndQueue()
	case root == nil:
		return "The holder is waiting for " + l.holders[0].awaits.key + "; check that lock first."
	case root.transaction != nil && root.transaction.isRollingBack:
		return "The holder is rolling back, which cannot be interrupted. The lock is free when that ends."
	case root.id == 0:
		return "For a prepared XA transaction, check with its transaction manager, " +
			"then run XA RECOVER and XA COMMIT or XA ROLLBACK."
	case !root.isClient():
		return "The holder is a thread of the server, such as that of replication or of an event."
	}

	out := fmt.Sprintf("If %s is not making progress, %s ends its session, frees all its locks and rolls back %s.",
		root.name(), c.kill(root), root.uncommitted())
	if root != l.holders[0] {
		out = "The holder is waiting behind the root blocker. " + out
	} else if len(l.holders) > 1 {
		out += " The lock has " + count(len(l.holders)-1, "other holder") + "."
	}
	return out
}

// kill is the statement that ends a session. RDS gives no user the privilege for another's.
func (c *catalog) kill(s *session) string {
	if c.isRDS {
		return fmt.Sprintf("CALL mysql.rds_kill(%d)", s.id)
	}
	return fmt.Sprintf("KILL %d", s.id)
}

// uncommitted counts the changes of an idle transaction only, since a recording stores each change of the text.
func (s *session) uncommitted() string {
	switch {
	case s.transaction == nil:
		return "any open transaction"
	case s.isIdle():
		return "its transaction (" + count(int(s.transaction.writes), "changed row") + ")"
	}
	return "its transaction"
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// howToEndQueue names the ALTER that other statements are queued behind, if there is one.
func (l *lock) howToEndQueue() string {
	if l.kind != dialect.Table || len(l.waiters) < 2 {
		return ""
	}
	first := l.waiters[0]
	if !strings.HasPrefix(strings.ToUpper(strings.TrimSpace(first.statement)), "ALTER") {
		return ""
	}
	return fmt.Sprintf(" Cancelling the ALTER of connection %d lets the statements that wait only for it continue.",
		first.id)
}

func (c *catalog) whyNoHolder(l *lock) string {
	notOldest := "Check each transaction in information_schema.innodb_trx that is older than the wait, " +
		"since the oldest may be unrelated."
	older := c.olderTransactions(l)
	if len(older) > 0 {
		notOldest += " Start with that of " + older[0].name() + "."
	}
	likely := c.likelyHolder(l)
	if likely != nil {
		notOldest = "Check the idle transactions, which may be unrelated. " +
			"The longest idle is that of " + likely.owner() +
			", with the key " + likely.transactionKey() + ". With that key, dlock why shows how to end it."
	}

	switch {
	case l.key == unnamedKey:
		return "The server does not report which locks these clients wait for. " +
			"It does name the holder of a lock whose name you give."
	case l.kind == dialect.Row && c.rowLocks == nil, l.kind != dialect.Row && !c.listsMetadata:
		return "The server does not name the holder. " + notOldest + " " + c.howToSeeHolders()
	}
	return "The server does not name the holder. " + notOldest
}

func (c *catalog) howToSeeHolders() string {
	const settings = "performance_schema=ON and performance_schema_instrument='wait/lock/metadata/sql/mdl=ON'"
	if c.metadataDenied || c.listsMetadata {
		return c.grant("SELECT ON performance_schema.*")
	}
	return "To see all holders, start the server with " + settings + "."
}

func (c *catalog) grant(privilege string) string {
	at := strings.LastIndexByte(c.account, '@')
	name := func(s string) string { return "`" + strings.ReplaceAll(s, "`", "``") + "`" }
	account := name(c.account[:max(0, at)]) + "@" + name(cmp.Or(c.account[at+1:], "%"))
	return "Have an administrator run: GRANT " + privilege + " TO " + account + ";"
}
