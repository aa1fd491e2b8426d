package lockrows

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Veto is why a row has no UPDATE.
type Veto uint8

// The vetoes. With the first three, an UPDATE could leave the work stuck and take the row off the list.
const (
	NoVeto           Veto = iota
	HasState              // another column may say that the work is running
	HeldByRow             // the lock may last as long as the row exists
	UncertainColumns      // the lock columns are guessed, or other columns may be hidden
	NoPrimaryKey          // InnoDB would lock every row
	Unprintable           // a name cannot be written on a terminal, or a value was not read in full
	ReadOnlyServer        // MySQL lets an administrator write to a replica, which then differs from its primary
)

const (
	stateColumn   pattern = `(^|_)(status|state)(_|$)`
	runningColumn pattern = `running|processing|progress|picked|busy|started`
)

// mayKeepLock reports whether a column that the UPDATE leaves alone may be a part of the lock.
func mayKeepLock(c *column) bool {
	isLockPart := matches(c, lockColumn) && (matches(c, holderColumn) || isTime(c))
	saysRunning := matches(c, runningColumn) && !isTime(c)
	isOtherFlag := canBeFlag(c) && (saysRunning || matches(c, claimedColumn))
	return isLockPart || isOtherFlag
}

const claimedColumn pattern = `(^|_)(locked|leased|claimed|reserved|fetched)$`

func (t lockTable) veto() Veto {
	names := append([]string{t.schema, t.name}, t.selected.names()...)
	others := t.columns.without(t.selected...)
	switch {
	case t.columns.first(stateColumn) != nil, t.held != byExpiry && slices.ContainsFunc(others, mayKeepLock):
		return HasState
	case t.dedicated && !t.hasFreeRows(), t.held == byValue && !t.marker().canBeCleared():
		return HeldByRow
	case t.held == byValue && slices.ContainsFunc(t.lockColumns(), func(c *column) bool { return !c.canBeCleared() }):
		return HasState
	case t.guessed || t.partial:
		return UncertainColumns
	case len(t.primaryKey()) == 0:
		return NoPrimaryKey
	case slices.ContainsFunc(names, isUnprintable):
		return Unprintable
	}
	return NoVeto
}

// isUnprintable reports whether a name would be shown with escapes, which SQL lacks in identifiers.
func isUnprintable(name string) bool {
	needsEscape := func(r rune) bool { return r == '\\' || r == utf8.RuneError || !unicode.IsPrint(r) }
	return strings.ContainsFunc(name, needsEscape)
}

// hasFreeRows reports whether a row can say that its lock is free. Otherwise the application may
// acquire it with INSERT.
func (l layout) hasFreeRows() bool {
	switch l.held {
	case byFlag:
		return !l.flag.primary
	case byExpiry:
		return !l.expiry.primary
	}
	return false
}

// canBeCleared reports whether the table's definition shows what the column has in a free row.
func (c *column) canBeCleared() bool {
	isZeroWhenFree := c.initial == initialZero && (c.isNumber() || c.kind == kindText)
	isNullWhenFree := c.initial == initialNull && c.nullable
	return !c.primary && (isZeroWhenFree || isNullWhenFree)
}

// update returns the statement that releases a row, unless it has changed since it was read.
func (s Syntax) update(t lockTable, r record) (string, Veto) {
	veto := t.veto()
	isCut := func(c *column) bool {
		return !c.primary && utf8.RuneCountInString(t.valueOf(r, c).String) >= longestValue
	}
	if veto == NoVeto && slices.ContainsFunc(t.selected, isCut) {
		veto = Unprintable
	}
	if veto != NoVeto {
		return "", veto
	}
	assignments := strings.Join(s.assignments(t), ", ")
	return "UPDATE " + s.tableName(t.table) + " SET " + assignments + " WHERE " + s.allEqual(t, t.selected, r), NoVeto
}

// assignments lets an expiry pass instead of deleting the row: ShedLock creates each of its rows only once.
func (s Syntax) assignments(t lockTable) (all []string) {
	set := func(c *column, literal string) { all = append(all, s.identifier(c.name)+" = "+literal) }
	for _, c := range t.lockColumns() {
		switch {
		case t.held == byExpiry && c != t.expiry:
		case t.held == byExpiry && c.isNumber():
			set(c, "1") // 0 may mean never
		case t.held == byExpiry:
			set(c, "'2000-01-01 00:00:00'")
		case c.kind == kindBool && c == t.flag:
			set(c, "false")
		case c.kind == kindBit && c == t.flag:
			set(c, "b'0'")
		case c == t.flag:
			set(c, "0")
		case !c.canBeCleared():
		case c.initial == initialZero:
			set(c, "DEFAULT")
		default:
			set(c, "NULL")
		}
	}
	return all
}
