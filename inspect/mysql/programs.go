package mysql

import (
	"hash/crc32"
	"strconv"

	"dlock/inspect/dialect"
)

// migrationLocks maps the names that migration tools lock for a database to those tools. They fail instead of waiting
// for long, so a server that does not list named locks is asked for these.
func migrationLocks(database string) map[string]string {
	rails := strconv.FormatInt(2053462845*int64(crc32.ChecksumIEEE([]byte(database))), 10)
	names := map[string]string{"prisma_migrate": "prisma-migrate"}
	if database != "" {
		names[rails] = "rails-migrations"
	}
	return names
}

func (l *lock) program() (name string, confidence dialect.Confidence) {
	if l.kind == dialect.Advisory && len(l.holders) > 0 {
		name = migrationLocks(l.holders[0].database)[l.key]
	}
	if name == "" {
		return dialect.Unknown, confidence
	}
	return name, dialect.Certain
}
