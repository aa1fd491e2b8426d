package mysql

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"dlock/inspect/dialect"
)

// The text of other sessions' statements, which may hold secrets. Where the server does not say what a
// session waits for, its statement does.

const identifier = "(?:`((?:[^`]|``)+)`|\"([^\"]+)\"|([\\pL\\d_$]+))"

var (
	getLockCall = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?is)\bGET_LOCK\s*\(\s*(?:_\w+\s*)?('(?:[^'\\]|\\.|'')*'|"(?:[^"\\]|\\.|"")*")\s*,`)
	})
	commentOrString = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?s)/\*.*?\*/|--\s[^\n]*|'(?:[^'\\]|\\.)*'?|"(?:[^"\\]|\\.)*"?`)
	})
	tableReference = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)(?:\b(?:TABLES?|FROM|JOIN|INTO|INDEX\s+\S+\s+ON)|` +
			`^\s*(?:UPDATE|TRUNCATE(?:\s+TABLE)?))` +
			`\s+(?:IF\s+EXISTS\s+|IGNORE\s+|LOW_PRIORITY\s+)*` + identifier + `(?:\.` + identifier + `)?`)
	})
	dataStatement = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^[\s(]*(?:SELECT|INSERT|UPDATE|DELETE|REPLACE|WITH)\b`)
	})
	innoDBTable = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^` + identifier + `\.` + identifier)
	})
)

// requestedName returns the name in a statement's only call of GET_LOCK. It is "" for a parameter or an expression.
func requestedName(statement string) string {
	m := getLockCall().FindStringSubmatch(statement)
	if m == nil || strings.Count(strings.ToUpper(statement), "GET_LOCK") > 1 {
		return ""
	}
	mark := m[1][:1]
	name := m[1][1 : len(m[1])-1]
	unescape := strings.NewReplacer(mark+mark, mark, `\\`, `\`, `\'`, `'`, `\"`, `"`, `\n`, "\n", `\r`, "\r", `\t`, "\t")
	return unescape.Replace(name)
}

// isLockName reports whether IS_USED_LOCK accepts a name. Any other would fail the whole poll.
func isLockName(name string, mariaDB bool) bool {
	fits := utf8.RuneCountInString(name) <= 64 && !strings.ContainsFunc(name, func(r rune) bool { return r > 0xffff })
	if mariaDB {
		fits = len(name) <= 192
	}
	return name != "" && utf8.ValidString(name) && fits
}

// quote makes a string literal for dlock's own session, whose sql_mode is empty.
func quote(s string) string { return "'" + strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(s) + "'" }

type table struct{ schema, name string }

// tableOf reads a match of one or two identifiers.
func tableOf(match []string, database string) table {
	first := strings.ReplaceAll(cmp.Or(match[1:4]...), "``", "`")
	second := strings.ReplaceAll(cmp.Or(match[4:7]...), "``", "`")
	if second == "" {
		return table{database, first}
	}
	return table{first, second}
}

// tables returns those that the session's statement names, or one with the name "unknown".
func (s *session) tables() (all []table) {
	for _, m := range tableReference().FindAllStringSubmatch(commentOrString().ReplaceAllString(s.statement, " "), -1) {
		all = append(all, tableOf(m, s.database))
	}
	if len(all) == 0 {
		return []table{{s.database, dialect.Unknown}}
	}
	return slices.Compact(all)
}

// mayWaitForTransaction reports whether an open transaction can explain a wait for a table. A statement
// that only reads or writes rows waits for an ALTER, or for LOCK TABLES as in a backup.
func (s *session) mayWaitForTransaction() bool {
	if s.state != "Waiting for table metadata lock" {
		return false
	}
	return !dataStatement().MatchString(commentOrString().ReplaceAllString(s.statement, " "))
}

// withoutLiterals cuts a statement at its first string, which may be a password or a person's data, and
// at 400 characters.
func withoutLiterals(statement string) string {
	at := strings.IndexAny(statement, `'"`)
	if at >= 0 {
		statement = statement[:at] + " [rest of query hidden]"
	}
	short := []rune(strings.Join(strings.Fields(statement), " "))
	return string(short[:min(len(short), 400)])
}
