package lockrows

import (
	"context"
	"strings"
)

// findNamed returns the tables that a key names, or else the keys of some tables whose names contain it.
func (s *session) findNamed(ctx context.Context, tables []*table, key string) (found []lockTable, similar []string) {
	found = find(tables, s.database, key)
	if len(found) > 0 {
		return found, nil
	}
	for _, t := range s.tablesContaining(ctx, key) {
		if len(find([]*table{t}, s.database, key)) == 0 {
			similar = append(similar, t.key())
			continue
		}
		elsewhere, _ := s.tables(ctx, t.key()) // MySQL has it in another database than that of the URL
		found = append(found, find(elsewhere, s.database, t.key())...)
	}
	return found, similar
}

// tablesContaining ignores the key's schema, which may be the wrong part of it. The tables have no columns.
func (s *session) tablesContaining(ctx context.Context, key string) (tables []*table) {
	part := key[strings.LastIndexAny(key, "/.")+1:]
	if part == "" {
		return nil
	}
	statement := "SELECT n.nspname, c.relname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace " +
		"WHERE c.relkind IN ('r', 'p') AND NOT c.relispartition AND n.nspname !~ '^(pg_|information_schema$)' " +
		"AND strpos(lower(c.relname::text), lower(" + s.text(part) + ")) > 0 " +
		"ORDER BY length(c.relname::text), 1, 2 LIMIT 8"
	if s.Syntax == MySQL { // names alone open no table
		statement = "SELECT table_schema, table_name FROM information_schema.tables " +
			"WHERE table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema') " +
			"AND INSTR(CAST(LOWER(table_name) AS binary), CAST(" + s.text(strings.ToLower(part)) + " AS binary)) > 0 " +
			"ORDER BY LENGTH(table_name), 1, 2 LIMIT 8"
	}

	rows, _ := s.query(ctx, 2, statement) // a failure costs only the suggestion
	for _, row := range rows {
		tables = append(tables, &table{schema: row[0].String, name: row[1].String})
	}
	return tables
}
