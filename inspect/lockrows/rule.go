package lockrows

import (
	"cmp"
	"slices"
)

const (
	// "block", "clock", "unlock", "release" and "please" are other words.
	lockWord   = `(^n?|[^bcn]|[^u]n)lock`
	leaseWord  = `(^e?|[^ep]|[^r]e)lease`
	expiryWord = `until|expir|_exp_|timeout|^ttl$`
	// anyLockWord is in the name or a column of each table that the rule can pick, so that a server can
	// leave out the others.
	anyLockWord = `lock|lease|claim|reserved|fetch|mutex|semaphore|leader`
)

// Patterns for names in snake_case.
const (
	lockTableName    pattern = `(` + lockWord + `|` + leaseWord + `|mutex|semaphore|leader)(e?s)?(_table|_record|_keys)?$|_claimed_`
	leaseTableName   pattern = `leases?$`
	workTableName    pattern = `job|task|queue|message|outbox|schedul|command`
	historyTableName pattern = `(^|_)(hi|history|log|archived?|audit)(_|$)|completed|finished`

	lockColumn    pattern = lockWord + `|` + leaseWord + `|claim|reserved|fetch`
	flagColumn    pattern = `^(is_?)?lock(ed)?$`
	holderColumn  pattern = `by(_id)?$|owner|holder|host|node|machine|worker|client|instance|process|token|ticket|^xid$`
	expiryColumn  pattern = expiryWord
	epochColumn   pattern = `_at$|time$|` + expiryWord
	startColumn   pattern = `acquir|creat|start`
	acquireColumn pattern = `lock|acquir`
	nameColumn    pattern = `name$|key|resource`
	refColumn     pattern = `._id$`
	idColumn      pattern = `^id$`
	anyColumn     pattern = ``
	endColumn     pattern = `^(failed|finished|completed)(_at|_on|_time)?$`

	accountColumn   pattern = `passw|e_?mail|failed_(attempts|log)|unlock_token`
	lockedByColumn  pattern = `(^|lock\w*_)by_id$`
	userColumn      pattern = `user_id$`
	workColumn      pattern = `attempt|retr(y|ies)|run_at|next_run|heartbeat`
	executionColumn pattern = `execution`

	runnerColumn   pattern = `(picked|taken|acquired|held|run|running|processing)_by(_id)?$|(owner|holder|worker|ticket)(_id|_name)?$`
	runStartColumn pattern = `acquir|start|picked|heartbeat`
)

// mostLockTableColumns separates a table of locks from one of things called locks or leases.
const mostLockTableColumns = 12

// heldBy says which rows of a table are held.
type heldBy uint8

const (
	byFlag      heldBy = iota // the flag is set
	byValue                   // the start is set, or else the holder
	byExpiry                  // the expiry is in the future
	byExistence               // all of them
)

// layout says how a table stores locks. Each column may be nil.
type layout struct {
	holder, since, expiry, flag *column
	// label is the column that names the lock in a dedicated table.
	label *column
	held  heldBy
	// dedicated says that the table has only locks, and not jobs with lock columns.
	dedicated bool
	// guessed says that no name has to do with locks, and the columns were chosen only because the user
	// named the table.
	guessed bool
}

func (l layout) lockColumns() columns { return columns{l.flag, l.holder, l.since, l.expiry}.without() }

// marker is the column whose value makes a row held, for [byValue].
func (l layout) marker() *column {
	if l.guessed { // the start of a run may stay after it
		return l.holder
	}
	return cmp.Or(l.since, l.holder)
}

// isBareFlag reports whether one hold leaves the same row as the next.
func (l layout) isBareFlag() bool { return l.flag != nil && len(l.lockColumns()) == 1 }

func isTime(c *column) bool {
	return c.isTimestamp() || c.isNumber() && epochColumn.match(c.snake)
}

func canBeFlag(c *column) bool {
	return c.kind == kindBool || c.kind == kindBit || c.kind == kindInteger
}

// layoutOf gives roles to the columns of a table, without deciding whether it has locks.
func layoutOf(t *table) layout {
	l := layout{dedicated: len(t.columns) <= mostLockTableColumns && lockTableName.match(snakeCase(t.name))}
	candidates := t.columns
	if !l.dedicated {
		candidates = candidates.named(lockColumn)
	}

	times := candidates.where(isTime)
	others := candidates.without(times...)
	l.expiry = times.first(expiryColumn)
	l.since = times.without(l.expiry).first(lockColumn, startColumn, anyColumn)
	l.flag = others.where(canBeFlag).first(flagColumn)
	l.holder = others.without(l.flag).first(holderColumn)
	if l.dedicated {
		l.label = others.without(l.flag, l.holder).first(nameColumn, refColumn)
	}

	switch {
	case l.flag != nil:
		l.held = byFlag
	case l.expiry != nil && (l.dedicated || l.marker() == nil):
		l.held = byExpiry
	case !l.dedicated || matches(l.since, lockColumn):
		l.held = byValue
	default:
		l.held = byExistence
	}
	return l
}

func matches(c *column, p pattern) bool { return c != nil && p.match(c.snake) }

// pick returns the layout of a table that has the locks of programs. It misses many such tables on purpose:
// suspended accounts, moderated posts and closed accounting periods have locked_by and locked_at too.
func pick(t *table) (l layout, ok bool) {
	l = layoutOf(t)
	name := snakeCase(t.name)
	has := func(p pattern) bool { return t.columns.first(p) != nil }
	refersToUser := func(c *column) bool { return c.kind == kindInteger && matches(c, lockedByColumn) }
	isHeldByPerson := slices.ContainsFunc(t.columns, refersToUser) || l.dedicated && has(userColumn)
	isLeaseTable := l.holder == nil && leaseTableName.match(name)
	if isHeldByPerson || isLeaseTable {
		return l, false
	}

	if l.dedicated { // without any of these, its rows may be permanent ones for SELECT FOR UPDATE
		hasLockState := l.holder != nil || l.expiry != nil || l.flag != nil
		return l, hasLockState || matches(l.since, acquireColumn)
	}

	when := cmp.Or(l.since, l.expiry)
	if when == nil || historyTableName.match(name) || has(accountColumn) {
		return l, false
	}
	isClaimed := l.holder != nil || matches(when, executionColumn)
	return l, workTableName.match(name) || isClaimed && has(workColumn)
}

// pickNamed returns the layout of a table that the user says has locks.
func pickNamed(t *table) (l layout, ok bool) {
	l = layoutOf(t)
	if l.dedicated || len(l.lockColumns()) > 0 {
		return l, true
	}
	times := t.columns.where(isTime)
	l = layout{
		guessed: true,
		held:    byValue,
		holder:  t.columns.without(times...).first(runnerColumn),
		expiry:  times.first(expiryColumn),
	}
	l.since = times.without(l.expiry).first(runStartColumn)
	return l, l.holder != nil
}
