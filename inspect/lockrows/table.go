// Package lockrows finds the locks that are rows of a table in PostgreSQL, MySQL or MariaDB, for dlock why.
// Its Go API is for dlock itself, and may change in any release.
//
// It picks tables by their columns (rule.go, catalog.go), reads the held rows twice (watch.go,
// query.go), and writes the UPDATE that would release one (update.go). It sends only SELECT statements,
// and reads only a row's key and lock columns. A dead holder and a busy one leave the same row, so its
// result is a shortlist and never a problem.
//
// It reads through the method Select of the two SQL stores. A row does not become a Lock of package inspect;
// package diagnosis words it separately.
package lockrows

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// kind is a family of column types.
type kind uint8

const (
	kindOther kind = iota
	kindText
	kindBinary
	kindBool
	kindBit
	kindInteger
	kindFraction
	kindTime      // without a time zone
	kindZonedTime // an instant
	kindDocument  // has no equality in PostgreSQL
)

// kinds has the type names of both catalogs. MySQL's TIMESTAMP counts as having no zone: the server
// converts it from the session's zone, which is often not the one that the client meant.
var kinds = [...][]string{
	kindText:      {"text", "varchar", "bpchar", "char", "citext", "tinytext", "mediumtext", "longtext"},
	kindBinary:    {"bytea", "binary", "varbinary", "tinyblob", "blob", "mediumblob", "longblob"},
	kindBool:      {"bool"},
	kindBit:       {"bit"},
	kindInteger:   {"int2", "int4", "int8", "tinyint", "smallint", "mediumint", "int", "bigint"},
	kindFraction:  {"numeric", "decimal", "float4", "float8", "float", "double"},
	kindTime:      {"timestamp", "datetime", "date"},
	kindZonedTime: {"timestamptz"},
	kindDocument:  {"json", "jsonb", "xml"},
}

func kindOf(typeName string) kind {
	for k, names := range kinds {
		if slices.Contains(names, typeName) {
			return kind(k)
		}
	}
	return kindOther
}

type column struct {
	name string
	// snake is the name in snake_case, which the rule matches.
	snake    string
	kind     kind
	primary  bool
	nullable bool
	denied   bool
	// initial is the column's default.
	initial initial
}

type initial uint8

const (
	initialNull  initial = iota // or no default
	initialZero                 // 0, or the empty string
	initialOther                // such as the current time
)

func newColumn(name, typeName string) *column {
	return &column{name: name, snake: snakeCase(name), kind: kindOf(typeName)}
}

func (c *column) isNumber() bool { return c.kind == kindInteger || c.kind == kindFraction }

func (c *column) isTimestamp() bool { return c.kind == kindTime || c.kind == kindZonedTime }

func snakeCase(name string) string {
	var b strings.Builder
	for i := range len(name) {
		isUpper := 'A' <= name[i] && name[i] <= 'Z'
		followsLower := i > 0 && 'a' <= name[i-1] && name[i-1] <= 'z'
		if isUpper && followsLower {
			b.WriteByte('_')
		}
		b.WriteByte(name[i])
	}
	return strings.Trim(strings.ToLower(b.String()), "_")
}

type columns []*column

func (cs columns) where(keep func(*column) bool) columns {
	return slices.DeleteFunc(slices.Clone(cs), func(c *column) bool { return c == nil || !keep(c) })
}

func (cs columns) without(others ...*column) columns {
	return cs.where(func(c *column) bool { return !slices.Contains(others, c) })
}

func (cs columns) named(p pattern) columns {
	return cs.where(func(c *column) bool { return p.match(c.snake) })
}

// first returns the first column that matches the earliest possible pattern, or nil.
func (cs columns) first(patterns ...pattern) *column {
	for _, p := range patterns {
		i := slices.IndexFunc(cs, func(c *column) bool { return p.match(c.snake) })
		if i >= 0 {
			return cs[i]
		}
	}
	return nil
}

// pattern is compiled on first use, so that other commands do not pay for it at startup.
type pattern string

var compiled sync.Map // of *regexp.Regexp by pattern

func (p pattern) regexp() *regexp.Regexp {
	re, isCompiled := compiled.Load(p)
	if !isCompiled {
		re = regexp.MustCompile(string(p))
		compiled.Store(p, re)
	}
	return re.(*regexp.Regexp)
}

func (p pattern) match(s string) bool { return p.regexp().MatchString(s) }

// table is a base table as the catalog describes it.
type table struct {
	schema, name string
	columns      columns
	// rowSecurity says that a policy may hide rows from this user, and partial that the catalog may hide columns.
	rowSecurity, partial bool
	// blocksWriters says that its storage engine locks the whole table for a read.
	blocksWriters bool
}

func (t *table) key() string { return t.schema + "/" + t.name }

func (t *table) primaryKey() columns {
	return t.columns.where(func(c *column) bool { return c.primary })
}

func (cs columns) names() (names []string) {
	for _, c := range cs {
		names = append(names, c.name)
	}
	return names
}
