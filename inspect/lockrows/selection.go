package lockrows

import (
	"cmp"
	"slices"
	"strings"

	"dlock/inspect/dialect"
)

// pickAll returns the tables that the rule picks and the globs may match. Dedicated tables come first,
// since they are small.
func pickAll(tables []*table, globs []string) []lockTable {
	var dedicated, others []lockTable
	for _, t := range tables {
		l, ok := pick(t)
		switch {
		case !ok || len(globs) > 0 && !slices.ContainsFunc(globs, t.mayMatch):
		case l.dedicated:
			dedicated = append(dedicated, newLockTable(t, l, ""))
		default:
			others = append(others, newLockTable(t, l, ""))
		}
	}
	return append(dedicated, others...)
}

// mayMatch reports whether a glob may match the key of some row.
func (t *table) mayMatch(glob string) bool {
	start := glob[:strings.IndexAny(glob+"*", `*?[\`)]
	return strings.HasPrefix(t.key()+":", start) || strings.HasPrefix(start, t.key()+":")
}

// matchesRow reports whether a glob matches the key of a row, or that of its table.
func (t *table) matchesRow(globs []string, key string) bool {
	return dialect.MatchesAny(globs, key) || dialect.MatchesAny(globs, t.key())
}

// find returns the tables that a key names. SCHEMA/TABLE[:NAME] is the form that dlock prints. If no table has it, what
// a user would type is accepted too: another case, SCHEMA.TABLE, DATABASE/TABLE, and the bare name of a table.
// Without lock columns, TABLE:NAME is more likely the name of a session's lock.
func find(tables []*table, database, key string) []lockTable {
	equal := func(a, b string) bool { return a == b }
	printedName := func(t *table) []string { return []string{t.key()} }
	found := findAs(tables, key, equal, printedName)
	if len(found) > 0 {
		return found
	}
	return findAs(tables, key, strings.EqualFold, func(t *table) []string {
		names := []string{t.key(), t.schema + "." + t.name}
		if database != "" {
			names = append(names, database+"/"+t.name, database+"/"+t.schema+"."+t.name)
		}
		_, hasLockColumns := pickNamed(t)
		if hasLockColumns || strings.EqualFold(key, t.name) {
			names = append(names, t.name)
		}
		return names
	})
}

func findAs(
	tables []*table, key string, equal func(a, b string) bool, namesOf func(*table) []string,
) (found []lockTable) {
	for _, t := range tables {
		for _, name := range namesOf(t) {
			if len(key) < len(name) || !equal(key[:len(name)], name) {
				continue
			}
			only, hasName := strings.CutPrefix(key[len(name):], ":")
			if hasName || only == "" {
				found = append(found, namedTable(t, only))
				break
			}
		}
	}
	// A table's name may have a colon, and then look like a row of another table.
	slices.SortStableFunc(found, func(a, b lockTable) int { return cmp.Compare(len(a.only), len(b.only)) })
	return slices.DeleteFunc(slices.Clone(found), func(t lockTable) bool { return t.only != found[0].only })
}

func namedTable(t *table, only string) lockTable {
	l, ok := pickNamed(t)
	if !ok {
		return lockTable{table: t, only: only}
	}
	return newLockTable(t, l, only)
}
