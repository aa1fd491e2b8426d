package postgres

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"strconv"
	"sync"

	"dlock/inspect/dialect"
)

// advisoryID is an advisory lock as pg_locks has it: two unsigned halves, which a client
// has given as one number or as two.
type advisoryID struct{ database, high, low, numbers int64 }

func (id advisoryID) number() int64 { return id.high<<32 | id.low }

// String is what the client gave to pg_advisory_lock.
func (id advisoryID) String() string {
	if id.numbers == 2 {
		return fmt.Sprintf("%d,%d", int32(id.high), int32(id.low))
	}
	return strconv.FormatInt(id.number(), 10)
}

// program is an application that is known to lock a certain number.
type program struct {
	name       string
	confidence dialect.Confidence
	// inKey puts the name into the lock's key. Scripts and metrics depend on keys, so it must not
	// change for a number, nor be set for a new one.
	inKey bool
}

// programs maps a database and a lock number to the program that uses it by default.
type programs map[string]map[int64]program

func crc(s string) int64 { return int64(crc32.ChecksumIEEE([]byte(s))) }

func defaultLockIDs(database string) map[int64]program {
	boss := sha256.Sum224([]byte(database + ".pgboss.pgboss"))
	migrate := func(name string) int64 { return crc("public\x00schema_migrations\x00"+name) * 1486364155 % (1 << 32) }
	return map[int64]program{
		2053462845 * crc(database):              {"rails-migrations", dialect.Certain, true},
		0x3d32ad9e * crc(database):              {"sqlx-migrations", dialect.Certain, true},
		int64(binary.BigEndian.Uint64(boss[:])): {"pg-boss", dialect.Certain, true},
		// Earlier versions of goose use the CRC-64 of its name, and later ones the CRC-32.
		5887940537704921958: {"goose", dialect.Certain, false},
		// Numbers of 32 bits may also be the id of a job.
		migrate(database): {"golang-migrate", dialect.Likely, true},
		// Its command takes the URL's path as the name.
		migrate("/" + database): {"golang-migrate", dialect.Likely, false},
		72707369:                {"prisma-migrate", dialect.Likely, true},
		4097083626:              {"goose", dialect.Likely, true},
		-988976779:              {"pg_partman", dialect.Likely, true},
		1000:                    {"authentik", dialect.Possible, false},
	}
}

// flyway is "Flyway" in ASCII, to which that program adds a hash of 32 bits.
const flyway = 77431708279161

func (p programs) of(database string, id advisoryID) program {
	if id.numbers != 1 {
		return program{}
	}
	if n := id.number(); n >= flyway-1<<31 && n < flyway+1<<31 {
		return program{"flyway", dialect.Likely, true}
	}
	if p[database] == nil {
		p[database] = defaultLockIDs(database)
	}
	return p[database][id.number()]
}

var (
	comment   = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`/\* (.+?) \*/`) })
	plainName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z][\w:.-]{2,}$`) })
)

// name returns the name from which an advisory lock's number was derived, "" if unknown, and the
// lock's program. A name found in a query counts only if it hashes to that number.
func (l *lock) name() (string, program) {
	if !l.advisory() || l.program.name != "" {
		return "", l.program
	}

	sessions := slices.Concat(l.waiters, l.pollers)
	for _, h := range l.holders {
		sessions = append(sessions, h.session)
	}
	for _, s := range sessions {
		if l.id.numbers == 1 {
			if n := l.id.number(); s.hashed != "" && (n == s.hash32 || n == s.hash64) {
				return s.hashed, program{}
			}
			continue
		}
		if half := int64(uint32(s.hash32)); s.hashed != "" && (half == l.id.high || half == l.id.low) {
			return s.hashed, program{}
		}
		if m := comment().FindStringSubmatch(s.query); m != nil && crc(m[1])&0x7fffffff == l.id.high {
			return m[1], program{name: "with_advisory_lock", confidence: dialect.Certain}
		}
	}

	if name := packedName(uint64(l.id.number())); l.id.numbers == 1 && name != "" {
		return "possibly " + name, program{name: "DistributedLock", confidence: dialect.Possible}
	}
	return "", program{}
}

// packedName decodes a short name as DistributedLock for .NET packs it into a number: seven bits
// per character, a zero, then ones.
func packedName(n uint64) string {
	length := 9
	for ; length > 0 && n&0x7f == 0x7f; length-- {
		n >>= 7
	}
	name := make([]byte, length)
	for i := range name {
		name[i] = byte(n>>(1+7*(length-1-i))) & 0x7f
	}
	if n&1 != 0 || !plainName().Match(name) {
		return ""
	}
	return string(name)
}
