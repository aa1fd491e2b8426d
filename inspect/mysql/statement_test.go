package mysql

import (
	"fmt"
	"strings"
	"testing"
)

func TestRequestedName(t *testing.T) {
	for statement, want := range map[string]string{
		`SELECT GET_LOCK('nightly', 10)`:                  "nightly",
		`select get_lock ( "a ""b""" , -1) as locked`:     `a "b"`,
		`/* app */ DO GET_LOCK(_utf8mb4'it\'s, \\ok', 1)`: `it's, \ok`,
		`SELECT GET_LOCK(?, 10)`:                          "",
		`SELECT GET_LOCK('job:' || id, 10) FROM jobs`:     "",
		`SELECT GET_LOCK(CONCAT('job:', 7), 10)`:          "",
		`SELECT GET_LOCK('a', 1), GET_LOCK('b', 1)`:       "",
		`SELECT GET_LOCK('cut off`:                        "",
	} {
		got := requestedName(statement)
		if got != want {
			t.Errorf("%s: %q, want %q", statement, got, want)
		}
	}
}

func TestTablesOfAStatement(t *testing.T) {
	for statement, want := range map[string]string{
		"ALTER TABLE orders ADD note int":                        "[{shop orders}]",
		"/* from rails */ alter table `a``b`.`c d` drop x":       "[{a`b c d}]",
		"DROP TABLE IF EXISTS other.orders":                      "[{other orders}]",
		"TRUNCATE TABLE orders":                                  "[{shop orders}]",
		"CREATE UNIQUE INDEX i ON orders (id)":                   "[{shop orders}]",
		"LOCK TABLES orders WRITE":                               "[{shop orders}]",
		"UPDATE IGNORE orders SET note = 'copied from secret'":   "[{shop orders}]",
		"INSERT INTO a VALUES (1) ON DUPLICATE KEY UPDATE n = 1": "[{shop a}]",
		"SELECT * FROM a JOIN b ON a.id = b.id FOR UPDATE":       "[{shop a} {shop b}]",
		"CALL migrate()":                                         "[{shop unknown}]",
	} {
		got := fmt.Sprint((&session{database: "shop", statement: statement}).tables())
		if got != want {
			t.Errorf("%s: %s, want %s", statement, got, want)
		}
	}
}

func FuzzQuotedNamesAreReadBack(f *testing.F) {
	for _, name := range []string{"a", `'`, `\`, `\'`, `'', 1) --`, `\n`, `"é"`} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		statement := "SELECT GET_LOCK(" + quote(name) + ", 1)"
		if !strings.Contains(strings.ToUpper(name), "GET_LOCK") && requestedName(statement) != name {
			t.Errorf("%s: %q", statement, requestedName(statement))
		}
		if withoutLiterals(statement) != "SELECT GET_LOCK( [rest of query hidden]" {
			t.Error(withoutLiterals(statement))
		}
	})
}
