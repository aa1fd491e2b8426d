package mysql

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/sqlstore"
)

// lock is a named lock, or anything else that a session waits for. It has no holders if the server does not name them.
type lock struct {
	key, kind string
	what      string // which row, table or object it is
	table     table  // of a table or a row
	isUnnamed bool   // a row whose key the server does not report
	holders   []*session
	waiters   []*session // the longest wait first

	lastWaiter sqlstore.Waiter // of an earlier poll
}

// unnamedKey gathers the waiters whose statements do not show the lock's name.
const unnamedKey = "server/unnamed-locks"

type lockSet map[string]*lock

func (set lockSet) add(l lock) *lock {
	set[l.key] = cmp.Or(set[l.key], &l)
	return set[l.key]
}

func (l *lock) grant(s *session) {
	if s != nil && !slices.Contains(l.holders, s) {
		l.holders = append(l.holders, s)
	}
}

func (l *lock) enqueue(s *session) {
	if s != nil && s.awaits == nil {
		l.waiters = append(l.waiters, s)
		s.awaits = l
	}
}

// locks returns the locks by key, and records in each session what it waits for.
func (c *catalog) locks() lockSet {
	set := make(lockSet)
	for name, id := range c.namedHolders {
		set.add(lock{key: name, kind: dialect.Advisory}).grant(c.sessions[id])
	}
	c.addMetadataLocks(set)

	rowHolders := c.rowHolders()
	for _, s := range slices.SortedFunc(maps.Values(c.sessions), byWait) {
		switch {
		case s.awaits != nil:
		case s.waitsForRow():
			c.addRowWaiter(set, s, rowHolders)
		case c.listsMetadata && !c.isLong(s.waitingSince): // its wait began between two queries
		case s.waitsForName():
			c.addNamedWaiter(set, s)
		case s.isWaiting:
			addObjectWaiter(set, s)
		}
	}

	for key, l := range set {
		slices.SortFunc(l.waiters, byWait)
		slices.SortFunc(l.holders, c.byBlame)
		isChangingHands := l.kind == dialect.Advisory && key != unnamedKey && len(l.holders) == 0
		if isChangingHands || l.kind != dialect.Advisory && len(l.waiters) == 0 {
			delete(set, key)
		}
	}
	c.addEarlierWaits(set)
	return set
}

func byWait(a, b *session) int {
	return cmp.Or(a.waitingSince.Compare(b.waitingSince), cmp.Compare(a.id, b.id))
}

// byBlame puts the most likely cause of a wait first. A running statement ends by itself, and a waiter is a victim.
func (c *catalog) byBlame(a, b *session) int {
	rank := func(s *session) int {
		switch {
		case s.awaits != nil:
			return 2
		case c.isLongIdle(s), s.id == 0:
			return 0
		}
		return 1
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), a.since.Compare(b.since), strings.Compare(a.token(), b.token()))
}

func (c *catalog) addNamedWaiter(set lockSet, s *session) {
	name := c.lockName(requestedName(s.statement))
	switch l := set[name]; {
	case name == "":
		c.hasUnnamedWaiters = true
		set.add(lock{
			key:  unnamedKey,
			kind: dialect.Advisory,
			what: "not reported: the waiters pass it as a parameter or an expression",
		}).enqueue(s)
	case l != nil && !slices.Contains(l.holders, s):
		l.enqueue(s)
	}
}

func tableLockOn(t table) lock {
	return lock{key: t.schema + "/table:" + t.name, kind: dialect.Table, what: t.schema + "." + t.name, table: t}
}

// addObjectWaiter is for a wait that only the process list shows. A statement on several tables
// probably waits where an earlier one does.
func addObjectWaiter(set lockSet, s *session) {
	object := strings.TrimPrefix(s.state, "Waiting for ")
	if !strings.HasPrefix(object, "table ") {
		set.add(lock{
			key:  "server/" + strings.ReplaceAll(object, " ", "-"),
			kind: dialect.Object,
			what: object,
		}).enqueue(s)
		return
	}

	tables := s.tables()
	awaited := slices.IndexFunc(tables, func(t table) bool { return set[tableLockOn(t).key] != nil })
	l := tableLockOn(tables[max(0, awaited)])
	l.what += ", going by the first waiter's statement; it waits for a " + object
	set.add(l).enqueue(s)
}

func (m metadataLock) lock() lock {
	switch m.kind {
	case userLevelLock:
		// MariaDB has the name in place of the schema.
		return lock{key: cmp.Or(m.name, m.schema), kind: dialect.Advisory}
	case tableLock:
		return tableLockOn(table{m.schema, m.name})
	}
	kind := strings.ToLower(m.kind)
	key := cmp.Or(m.schema, "server") + "/" + strings.TrimSuffix(strings.ReplaceAll(kind, " ", "-")+":"+m.name, ":")
	return lock{key: key, kind: dialect.Object, what: strings.TrimSpace(kind + " metadata lock " + m.name)}
}

// conflict reports whether two modes of a metadata lock exclude each other.
func conflict(a, b string) bool { return excludes(a, b) || excludes(b, a) }

// excludes has each pair of conflicting modes in one direction.
func excludes(a, b string) bool {
	writes := b == "SHARED_WRITE" || b == "SHARED_WRITE_LOW_PRIO"
	switch a {
	case "INTENTION_EXCLUSIVE":
		return b == "SHARED"
	case "SHARED_READ_ONLY":
		return writes
	case "SHARED_UPGRADABLE":
		return b == a
	case "SHARED_NO_WRITE":
		return writes || b == a || b == "SHARED_UPGRADABLE"
	case "SHARED_NO_READ_WRITE":
		return b != "SHARED" && b != "SHARED_HIGH_PRIO"
	}
	return a == "EXCLUSIVE"
}

// addMetadataLocks leaves out the holders that block no waiter, and those that wait for the same lock,
// as an ALTER does.
func (c *catalog) addMetadataLocks(set lockSet) {
	wanted := make(map[*lock][]string)
	for _, m := range c.metadata {
		s := c.sessions[m.session]
		mayWait := s != nil && (s.isWaiting || s.isHidden())
		if !m.isGranted && mayWait {
			l := set.add(m.lock())
			l.enqueue(s)
			if !slices.Contains(wanted[l], m.mode) {
				wanted[l] = append(wanted[l], m.mode)
			}
		}
	}

	for _, m := range c.metadata {
		l := set[m.lock().key]
		s := c.sessions[m.session]
		switch {
		case !m.isGranted || s == nil:
		case m.kind == userLevelLock:
			set.add(m.lock()).grant(s)
		case s.awaits != l && slices.ContainsFunc(wanted[l], func(mode string) bool { return conflict(mode, m.mode) }):
			l.grant(s)
		}
	}
}

// rowHolders maps the ID of each transaction with locks to its session, or to nil if several have that ID.
func (c *catalog) rowHolders() map[string]*session {
	holders := make(map[string]*session)
	for _, t := range c.transactions {
		_, isAmbiguous := holders[t.id]
		switch {
		case t.locks == 0 && t.writes == 0:
		case isAmbiguous:
			holders[t.id] = nil
		case t.session == 0:
			holders[t.id] = &session{transaction: t}
		default:
			holders[t.id] = c.sessions[t.session]
		}
	}
	return holders
}

func (c *catalog) addRowWaiter(set lockSet, s *session, holders map[string]*session) {
	id := c.lockOnRow(s.transaction)
	r, isNamed := c.rows[id]
	blockers := c.blockedBy[s.transaction.requestedLock]
	var l *lock
	switch {
	case isNamed:
		l = set.add(r.lock(id))
	case len(blockers) > 0:
		var transactions []string
		for _, g := range blockers {
			transactions = append(transactions, g.transaction)
		}
		slices.Sort(transactions)
		name := hashed(dialect.Unknown, strings.Join(slices.Compact(transactions), ","))
		l = set.add(unnamedRows(s, name, "one or more, not named since that can stall a server with many locks"))
	case c.rowLocks == nil || c.isLong(s.waitingSince):
		// The waiters may wait for different rows, so they have no common holder.
		l = set.add(unnamedRows(s, dialect.Unknown, "not reported"))
	default: // a short wait has probably ended between two queries
		return
	}

	l.enqueue(s)
	for _, g := range blockers {
		l.grant(holders[g.transaction])
	}
}

func unnamedRows(waiter *session, name, why string) lock {
	t := waiter.tables()[0]
	return lock{
		key:       t.rowKey(name),
		kind:      dialect.Row,
		what:      why + "; the table is that in the first waiter's statement",
		table:     t,
		isUnnamed: true,
	}
}

// lock shows the values of a primary key only. Other indexes have data such as addresses and tokens.
func (r row) lock(id string) lock {
	t := table{name: r.table}
	m := innoDBTable().FindStringSubmatch(r.table)
	if m != nil {
		t = tableOf(m, "")
	}

	name := strings.NewReplacer("'", "", ", ", ",").Replace(strings.TrimSpace(r.data))
	what := "the row with the primary key " + r.data + ", or the gap before it"
	switch {
	case r.index == "":
		return tableLockOn(t)
	case r.data == "": // the lock's ID keeps such rows apart, and so their holders
		name = hashed(dialect.Unknown, id)
		what = "a row that the server does not name, since its page is not in the buffer pool"
	case r.data == "supremum pseudo-record":
		name = r.index + "#gap"
		what = "the gap after the last entry of a page of the index " + r.index
	case r.index != "PRIMARY":
		name = hashed(r.index, r.data)
		what = "an entry of the index " + r.index + ", or the gap before it"
	}
	return lock{
		key:       t.rowKey(name),
		kind:      dialect.Row,
		what:      "in " + t.schema + "." + t.name + ", " + what,
		table:     t,
		isUnnamed: r.data == "",
	}
}

func (t table) rowKey(name string) string { return t.schema + "/" + t.name + ":" + name }

func hashed(prefix, data string) string {
	digest := sha256.Sum256([]byte(data))
	return fmt.Sprintf("%s#%x", prefix, digest[:4])
}

// rootBlocker follows the waits to a holder that does not wait. It is nil in a deadlock, and if a holder is not known.
func (l *lock) rootBlocker() *session {
	seen := make(map[*lock]bool)
	for ; len(l.holders) > 0 && !seen[l]; l = l.holders[0].awaits {
		if l.holders[0].awaits == nil {
			return l.holders[0]
		}
		seen[l] = true
	}
	return nil
}

// waitingSince is when the longest wait began; zero if that is not known.
func (l *lock) waitingSince() time.Time {
	for _, w := range l.waiters {
		if !w.waitingSince.IsZero() {
			return w.waitingSince
		}
	}
	return time.Time{}
}
