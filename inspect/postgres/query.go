package postgres

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"
)

// The text of other sessions' queries, which may be in any encoding and may hold secrets.

// shortQuery keeps 400 characters. A byte that is not UTF-8 counts as one.
func shortQuery(query []byte) string {
	end := 0
	for n := 0; n < 400 && end < len(query); n++ {
		_, size := utf8.DecodeRune(query[end:])
		end += size
	}
	return string(query[:end])
}

var hashCall = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)hashtext(?:extended)?\( *'([^']+)'`)
})

// hashedName returns the lock name that a query passes to hashtext. It is "" if there is none, or if
// dlock's own database, whose encoding is own, might reject its bytes, which would fail the whole poll.
func hashedName(query []byte, encoding, own string) string {
	m := hashCall().FindSubmatch(query)
	if m == nil {
		return ""
	}
	name := m[1]
	ascii := !slices.ContainsFunc(name, func(b byte) bool { return b >= utf8.RuneSelf })
	inOwnEncoding := own == encoding
	if own == "UTF8" {
		inOwnEncoding = utf8.Valid(name)
	}
	if ascii || own == "SQL_ASCII" || inOwnEncoding {
		return string(name)
	}
	return ""
}

// readHashes has the server hash the names found in queries, so that a name is assigned only to the
// advisory lock whose key is that hash.
func (c *catalog) readHashes(ctx context.Context, conn *pgx.Conn) error {
	var pids []int32
	var names []string
	for pid, s := range c.sessions {
		if s.hashed != "" {
			pids = append(pids, pid)
			names = append(names, s.hashed)
		}
	}
	if len(pids) == 0 {
		return nil
	}

	c.queries++
	rows, err := conn.Query(ctx, ownQuery+
		"select pid, hashtext(name), hashtextextended(name, 0::int8) from unnest($1::int4[], $2::text[]) n(pid, name)",
		pids, names)
	if err != nil {
		return err
	}

	var pid int32
	var hash32, hash64 int64
	_, err = pgx.ForEachRow(rows, []any{&pid, &hash32, &hash64}, func() error {
		if s := c.sessions[pid]; s != nil {
			s.hash32 = hash32
			s.hash64 = hash64
		}
		return nil
	})
	return err
}

var literal = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`'|\$([^\s\d$][^\s$]*)?\$`) })

const restHidden = "[rest of query hidden]"

// withoutLiterals cuts a query at its first string, which may be a password or a person's data.
func withoutLiterals(query string) string {
	if at := literal().FindStringIndex(query); at != nil {
		query = query[:at[0]] + " " + restHidden
	}
	return strings.Join(strings.Fields(query), " ")
}
