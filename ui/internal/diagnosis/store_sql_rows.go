package diagnosis

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect/lockrows"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// LockRows is what was read from an application's tables. Only dlock why reads them.
type LockRows struct {
	*lockrows.Result
	Client lockrows.Client
}

// mostTableNames is how many tables a sentence names. JSON has all of them.
const mostTableNames = 12

// NamesTable reports whether the named key refers to an SQL lock table or to a row in it, rather than to a lock that a
// database session holds.
func (s *Survey) NamesTable() bool {
	return s.IsMissing() && s.Rows.Result != nil && len(s.Rows.Tables) > 0
}

// ExplainRow words the verdict on a row of a lock table. Its step has the UPDATE that releases the row, if dlock can
// offer one.
func (w Writer) ExplainRow(row lockrows.Row) Answer {
	const noZone = " as stored; without a time zone, "
	sentence := w.Voice.Key(row.Key) + " stayed held for " + text.Brief(row.Unchanged) +
		". Its row does not show whether the holder is dead or busy."
	if row.ExpiredIfUTC {
		sentence = w.Voice.Key(row.Key) +
			" has expired if its expiry is in UTC. In a time zone west of UTC, it may still be held."
	}

	held := onlyIf(row.Since != "", "since "+text.Name(row.Since)+noZone+"the age is unknown")
	if row.Age != nil {
		held = "for " + text.Brief(*row.Age)
	}
	expires := onlyIf(row.Expiry != "", text.Name(row.Expiry)+noZone+"the TTL is unknown")
	if row.TTL != nil {
		expires = rowExpiry(row)
	}
	evidence := []Fact{
		{AboutHolder, cmp.Or(text.Name(row.Holder), "not stored")},
		{AboutHeld, held},
		{AboutExpires, expires},
	}
	return Answer{
		Sentence: sentence,
		Evidence: slices.DeleteFunc(evidence, func(f Fact) bool { return f.Text == "" }),
		Steps:    []Step{w.rowStep(row)},
	}
}

var vetoes = [...]text.Safe{
	lockrows.HasState:         "another column may mark the work as running, so clearing the lock could hide the row and leave it stuck",
	lockrows.HeldByRow:        "the lock may last as long as the row exists",
	lockrows.UncertainColumns: "other columns may be part of the lock",
	lockrows.NoPrimaryKey:     "the table has no primary key",
	lockrows.Unprintable:      "a name or value in it cannot be printed exactly",
}

func (w Writer) rowStep(row lockrows.Row) Step {
	var check text.Safe = "Make sure that the holder is dead: " +
		"find the process that the row names, and check that it has stopped."
	if row.Holder == "" {
		check = "Make sure that the holder is dead: the row names none, so check every process that uses this table."
	}
	if row.MayBeData {
		check = "First make sure in the application's code that this is a lock, " +
			"and not data such as a closed period. " + check
	}

	if row.Veto == lockrows.ReadOnlyServer {
		return Step{
			Kind:   StepCheck,
			Advice: check + " This server is read-only; for the UPDATE, repeat this on the primary.",
		}
	}
	if row.Update == "" {
		instead := " Then release the lock with the application's own tools. dlock prints no UPDATE, since " +
			vetoes[row.Veto] + "."
		return Step{Kind: StepCheck, Advice: check + instead}
	}

	rows := w.Run.Rows
	args := rows.Command(rows.Client, row)
	command := text.Escaped(text.Foreign(args...) + text.ForeignNote(args...))
	step := Step{Kind: StepRelease, Advice: check, Commands: []text.Safe{command}}
	step.Lead = "Then run this as a user that may write to the table" +
		onlyIf(rows.Client.Tunnelled, ", on the host that --via reaches")
	if row.BareFlag {
		step.Lead += ". The row has only a flag, so this would also free a new holder's lock:"
	} else {
		step.Lead += ". It does nothing if the row has changed:"
	}
	return step
}

// ExplainTable words the result for a table or row that the user has named, if no row stayed held.
func (w Writer) ExplainTable(t lockrows.Table) text.Safe {
	table := w.Voice.Key(t.Key)
	name := table
	isRow := t.Only != ""
	if isRow {
		name = w.Voice.Key(t.Key + ":" + t.Only)
	}
	switch {
	case t.Unread == lockrows.NoLockColumns:
		return "The table " + table + " has no columns that look like a lock's."
	case t.Unread != lockrows.WasRead:
		return "dlock cannot tell whether " + name + " is held: " + WhyUnread(t) + "."
	case t.Held > 0 && isRow:
		return name + " was released, renewed or acquired again while dlock watched it."
	case t.Held > 0:
		return "The held rows of " + table + " were released, renewed or acquired again while dlock watched them."
	case isRow:
		return "No row with the key " + name + " is marked as held."
	}
	return "No row of " + table + " is marked as held."
}

// WhyUnread says why a table was not read, or is "".
func WhyUnread(t lockrows.Table) text.Safe {
	switch t.Unread {
	case lockrows.Denied:
		return "this user lacks the SELECT privilege"
	case lockrows.RowSecurity:
		return "row-level security hides rows from this user"
	case lockrows.BlocksWriters:
		return "a scan would block writers in that storage engine"
	case lockrows.OutOfTime:
		return "the time ran out"
	case lockrows.NoLockColumns:
		return "it has no columns of a lock"
	case lockrows.Failed:
		return words.Prose(t.Err.Error())
	}
	return ""
}

// RowsSentence says how many rows of lock tables stayed held, and for how long. Call it only if at least one did.
func (s *Survey) RowsSentence() text.Safe {
	rows := s.Rows.Suspects()
	return words.Plural(len(rows), "row", "rows") + " stayed held for " + text.Brief(shortestWatch(rows)) + "."
}

// RowList is the list of the SQL rows that stayed held.
type RowList struct {
	Title text.Safe
	Lines []RowLine
	// Omitted counts the rows that have no line.
	Omitted int
	Step    Step
}

// RowLine describes a row of a lock table. Acquired and Expires are given relative to now if the stored time has a time
// zone. Otherwise they show the stored time unchanged.
type RowLine struct{ Key, Holder, Acquired, Expires text.Safe }

// RowList lists the oldest and newest of the rows that stayed held, for each table. Call it only if at least one did.
func (s *Survey) RowList(w Writer) RowList {
	const mostLines, fewestOfEach = 20, 3
	all := s.Rows.Suspects()
	list := RowList{Title: "These rows of lock tables stayed held for " + text.Brief(shortestWatch(all)) + ":"}
	tables := slices.DeleteFunc(slices.Clone(s.Rows.Tables), func(t lockrows.Table) bool { return len(t.Rows) == 0 })
	each := min(fewestOfEach, max(1, mostLines/len(tables)))
	if s.NamesTable() {
		each = max(each, mostLines/len(tables))
	}

	for _, t := range tables[:min(len(tables), mostLines)] {
		for _, row := range oldestAndNewest(t.Rows, each) {
			line := RowLine{Key: w.Voice.Key(row.Key), Holder: cmp.Or(text.Name(row.Holder), "unknown")}
			line.Acquired = toSeconds(row.Since)
			line.Expires = rowExpiry(row)
			if row.Age != nil {
				line.Acquired = text.Brief(*row.Age) + " ago"
			}
			list.Lines = append(list.Lines, line)
		}
	}

	list.Omitted = len(all) - len(list.Lines)
	list.Step = Step{
		Advice:   "A dead holder and a busy one leave the same row.",
		Lead:     "If one of these belongs to the work that is stuck:",
		Commands: w.Why(all[0].Key),
	}
	return list
}

// oldestAndNewest returns at most n rows, half from each end of the list. The oldest rows alone would not do, since
// they may have been left over long ago and block nothing.
func oldestAndNewest(rows []lockrows.Row, n int) []lockrows.Row {
	if len(rows) <= n {
		return rows
	}
	return slices.Concat(rows[:n-n/2], rows[len(rows)-n/2:])
}

func shortestWatch(rows []lockrows.Row) time.Duration {
	return slices.MinFunc(rows, func(a, b lockrows.Row) int { return cmp.Compare(a.Unchanged, b.Unchanged) }).Unchanged
}

func toSeconds(stored string) text.Safe {
	return text.Name(stored[:min(len(stored), len(time.DateTime))])
}

func rowExpiry(row lockrows.Row) text.Safe {
	switch {
	case row.TTL == nil:
		return toSeconds(row.Expiry)
	case *row.TTL < 0:
		return text.Brief(-*row.TTL) + " ago"
	}
	return "in " + text.Brief(*row.TTL)
}

func (s *Survey) tablesWhere(meets func(lockrows.Table) bool) []lockrows.Table {
	if s.Rows.Result == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.Rows.Tables), func(t lockrows.Table) bool { return !meets(t) })
}

func (w Writer) tableNames(tables []lockrows.Table) text.Safe {
	return text.Some(tables, mostTableNames, func(t lockrows.Table) text.Safe { return w.Voice.Key(t.Key) })
}

// TablesRead names the tables that were read, in whole sentences. It is "" if there are none.
func (s *Survey) TablesRead(w Writer) text.Safe {
	read := s.tablesWhere(func(t lockrows.Table) bool { return t.Unread == lockrows.WasRead })
	asUTC := s.tablesWhere(func(t lockrows.Table) bool { return t.ExpiryAsUTC })
	var sentences []text.Safe
	if len(read) > 0 && !s.NamesTable() {
		sentences = append(sentences, "Lock tables read: "+w.tableNames(read)+".")
	}
	if len(asUTC) > 0 {
		sentences = append(sentences,
			"The expiries in "+w.tableNames(asUTC)+" have no time zone, and were read as UTC.")
	}
	if len(asUTC) > 0 && asUTC[0].Only == "" {
		sentences = append(sentences,
			"If they are in another zone, a held row can be missing; dlock why SCHEMA/TABLE:NAME shows it.")
	}
	return words.Join(" ", sentences...)
}

// unreadTables counts the tables that seem to have locks, and were not read.
func (s *Survey) unreadTables() int {
	return len(s.tablesWhere(func(t lockrows.Table) bool { return t.Unread != lockrows.WasRead }))
}

// rowGaps returns the gaps about lock tables. They set no Cause; otherwise dlock why would always exit with 8 for a
// monitoring role that may not read the application's tables.
func (s *Survey) rowGaps(w Writer) (gaps []Gap) {
	r := s.Rows.Result
	switch {
	case r == nil || s.Asked != nil && !s.IsMissing():
		return nil
	case r.Err != nil:
		why := words.Prose(r.Err.Error())
		return []Gap{{What: "locks that are rows of a table, since the tables could not be listed (" + why + ")"}}
	}

	var reasons []text.Safe
	byReason := make(map[text.Safe][]lockrows.Table)
	mayHideLocks := func(t lockrows.Table) bool {
		return t.Unread != lockrows.WasRead && t.Unread != lockrows.NoLockColumns
	}
	for _, t := range s.tablesWhere(mayHideLocks) {
		reason := WhyUnread(t)
		if byReason[reason] == nil {
			reasons = append(reasons, reason)
		}
		byReason[reason] = append(byReason[reason], t)
	}

	const mostReasons = 5
	for _, reason := range reasons[:min(len(reasons), mostReasons)] {
		tables := byReason[reason]
		isInHeadline := s.NamesTable() && len(s.Rows.Tables) == 1
		gaps = append(gaps, Gap{
			What: "the rows of " + w.tableNames(tables) + onlyIf(!isInHeadline, " ("+reason+")"),
			Step: w.toRead(tables[0]),
		})
	}
	if len(reasons) > mostReasons {
		gaps = append(gaps, Gap{What: "the rows of further tables, which -o json lists"})
	}

	full := s.tablesWhere(func(t lockrows.Table) bool { return t.Truncated })
	if len(full) > 0 {
		gaps = append(gaps, Gap{
			What: "further held rows of " + w.tableNames(full) +
				", since a scan stops after " + text.Count(lockrows.MostRows),
			Step: Step{Advice: "The stuck row may be one that was not read; dlock why SCHEMA/TABLE:NAME reads any row."},
		})
	}
	return append(gaps, s.otherTables())
}

func (w Writer) toRead(t lockrows.Table) Step {
	switch {
	case t.Unread == lockrows.Denied:
		return Step{Advice: "To see those rows, repeat this as the application's user, or GRANT SELECT on the tables to this one."}
	case t.Unread == lockrows.RowSecurity:
		return Step{Advice: "To see rows under row-level security, repeat this as the table's owner, or as a user with BYPASSRLS."}
	case t.Unread == lockrows.BlocksWriters, t.Unread == lockrows.OutOfTime && len(w.Run.Keys) == 0:
		return Step{Lead: "To read one of those tables:", Commands: w.Why(t.Key)}
	case t.TimedOut():
		return Step{Advice: "A longer --timeout allows a longer scan."}
	}
	return Step{}
}

func (s *Survey) otherTables() Gap {
	r := s.Rows.Result
	hidden := onlyIf(r.Syntax == lockrows.MySQL, "tables without the SELECT privilege, which the server hides")
	elsewhere := onlyIf(r.Database != "", "other databases than "+text.Argument(r.Database))
	switch {
	case r.SeesNoTable:
		const advice = "If the database has tables, repeat this as the application's user, or GRANT SELECT on them to this one."
		return Gap{What: "locks that are rows of a table, since this user sees no table", Step: Step{Advice: advice}}
	case s.NamesTable():
		return Gap{}
	case s.Asked != nil:
		return Gap{What: onlyIf(hidden+elsewhere != "", "lock rows in "+words.Join(", or in ", elsewhere, hidden))}
	}
	const unpicked = "tables whose columns dlock does not recognise (dlock why SCHEMA/TABLE reads one)"
	return Gap{What: "lock rows in " + words.Join(", or in ", unpicked, elsewhere, hidden)}
}
