package lockrows

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// MostRows is how many held rows one scan of a table returns.
	MostRows = 200
	// longestValue bounds what is read from a column outside the primary key, in characters.
	longestValue = 500
	// westernmostZone is how far behind UTC a client can write a time without a zone.
	westernmostZone = -12 * time.Hour
)

// lockTable is a table that is to be read.
type lockTable struct {
	*table
	layout
	// only is the name of the one lock that the user asks about, or "".
	only string
	// selected has the columns that are read. It is empty if the table has none for a lock.
	selected columns
}

// record is the key and the lock columns of a row, in the order of selected.
type record []value

// naming has the columns whose values name a lock. A job is named by its primary key, since any other
// column may be its payload.
func (t lockTable) naming() columns {
	primary := t.primaryKey()
	switch {
	case t.label != nil && !t.label.primary:
		return columns{t.label}
	case len(primary) > 0:
		return primary
	}
	return columns{t.columns.first(idColumn)}.without()
}

func newLockTable(t *table, l layout, only string) lockTable {
	lt := lockTable{table: t, layout: l, only: only}
	for _, c := range slices.Concat(t.primaryKey(), lt.naming(), l.lockColumns()) {
		if !slices.Contains(lt.selected, c) {
			lt.selected = append(lt.selected, c)
		}
	}
	return lt
}

// ends has the columns that say that a job is over. Some libraries leave the lock columns set then.
func (t lockTable) ends() columns {
	return t.columns.named(endColumn).where(func(c *column) bool {
		return c.isTimestamp() || c.isNumber() || matches(c, epochColumn)
	})
}

// hasEnded is the condition that one of those columns has a time. A small number in "failed" counts attempts.
func (s Syntax) hasEnded(c *column) string {
	if c.isNumber() && !isTime(c) {
		return s.identifier(c.name) + " >= " + strconv.Itoa(firstEpochSecond)
	}
	return s.isSet(c)
}

func (t lockTable) valueOf(r record, c *column) value {
	if c == nil {
		return value{}
	}
	return r[slices.Index(t.selected, c)]
}

func (t lockTable) keyOf(r record) string {
	name := join(t.naming(), ",", func(c *column) string { return t.valueOf(r, c).String })
	if name == "" {
		return t.key()
	}
	return t.key() + ":" + name
}

// allEqual is the condition that these columns are as in a record.
func (s Syntax) allEqual(t lockTable, cs columns, r record) string {
	return join(cs, " AND ", func(c *column) string { return s.equals(c, t.valueOf(r, c)) })
}

func (s Syntax) bounded(c *column) string {
	if c.primary {
		return s.asText(c)
	}
	return "left(" + s.asText(c) + ", " + strconv.Itoa(longestValue) + ")"
}

// selectHeld is the statement that reads the held rows. With known rows it reads only those, by their
// primary key if there is one.
func (s Syntax) selectHeld(t lockTable, now time.Time, known []record) string {
	return fmt.Sprintf("%s LIMIT %d", s.heldRows(t, now, known), max(MostRows, len(known)))
}

// selectNewest reads the rows that were acquired last.
func (s Syntax) selectNewest(t lockTable, now time.Time) string {
	since := s.tableName(t.table) + "." + s.identifier(t.since.name)
	return fmt.Sprintf("%s AND %s IS NOT NULL ORDER BY %[2]s DESC LIMIT %d", s.heldRows(t, now, nil), since, MostRows)
}

func (s Syntax) heldRows(t lockTable, now time.Time, known []record) string {
	var conditions []string
	switch t.held {
	case byFlag:
		conditions = append(conditions, s.isSet(t.flag))
	case byValue:
		conditions = append(conditions, s.isSet(t.marker()))
	case byExpiry:
		if t.only != "" && t.expiry.kind == kindTime {
			now = now.Add(westernmostZone)
		}
		conditions = append(conditions, s.isAfter(t.expiry, now))
	case byExistence:
		conditions = append(conditions, "true")
	}
	for _, c := range t.ends() {
		conditions = append(conditions, "("+s.hasEnded(c)+") IS NOT TRUE")
	}

	primary := t.primaryKey()
	if len(known) > 0 && len(primary) > 0 {
		anyKnown := join(known, " OR ", func(r record) string { return s.allEqual(t, primary, r) })
		conditions = append(conditions, "("+anyKnown+")")
	} else if t.only != "" && len(t.naming()) > 0 {
		name := "concat_ws(',', " + join(t.naming(), ", ", s.bounded) + ")"
		if s == MySQL { // whatever the collations are
			name = "CAST(" + name + " AS binary)"
		}
		conditions = append(conditions, name+" = "+s.text(t.only))
	}

	return fmt.Sprintf("SELECT %s FROM %s WHERE %s",
		join(t.selected, ", ", s.bounded), s.tableName(t.table), strings.Join(conditions, " AND "))
}

// A number counts from the Unix epoch in the largest of these units that puts it before
// lastEpochSecond, in the year 5138.
var epochUnits = []time.Duration{time.Second, time.Millisecond, time.Microsecond, time.Nanosecond}

const (
	firstEpochSecond = 946684800
	lastEpochSecond  = 1e11
)

// isAfter is the condition that a column has a later time. One without a zone is taken as UTC.
func (s Syntax) isAfter(c *column, at time.Time) string {
	name := s.identifier(c.name)
	switch c.kind {
	case kindTime:
		return name + " > '" + at.UTC().Format(time.DateTime) + "'"
	case kindZonedTime:
		return name + " > '" + at.UTC().Format(time.DateTime) + "+00'"
	}
	return "(" + join(epochUnits, " OR ", func(unit time.Duration) string {
		perSecond := int64(time.Second / unit)
		return fmt.Sprintf("%s BETWEEN %d AND %.0f", name, at.Unix()*perSecond, lastEpochSecond*float64(perSecond))
	}) + ")"
}

// instant returns the time in a column, or zero if it has no zone. Numbers before the year 2000 are
// durations or placeholders.
func instant(c *column, v value) time.Time {
	if !v.Valid {
		return time.Time{}
	}
	if c.kind == kindZonedTime {
		at, _ := time.Parse("2006-01-02 15:04:05.999999-07", v.String) // infinity has no age
		return at
	}
	number, err := strconv.ParseFloat(v.String, 64)
	if err != nil || !c.isNumber() {
		return time.Time{}
	}
	for _, unit := range epochUnits {
		seconds := number * unit.Seconds()
		if firstEpochSecond <= seconds && seconds < lastEpochSecond {
			return time.UnixMilli(int64(seconds * 1000))
		}
	}
	return time.Time{}
}
