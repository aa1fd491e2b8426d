package e2e

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/redis/go-redis/v9"
)

// keyspace has the keys of a small application. It has few locks, since why has rows for only eight.
type keyspace struct {
	name   string
	groups []keyGroup
}

// keyGroup is one row of the table. In its name, # stands for a number, and TOKEN and UUID for random text.
type keyGroup struct {
	truth   keyTruth
	name    string
	count   int
	content keyContent
	ttl     time.Duration // 0 is none
	rule    string
}

type keyTruth string

const (
	trulyLock keyTruth = "lock"
	trulyData keyTruth = "data"
)

// keyContent is one of these formats, or else a string's value.
type keyContent string

const (
	storesUUID     keyContent = "UUID"
	storesHex      keyContent = "hex"
	storesJobID    keyContent = "job ID"
	storesRedisPy  keyContent = "redis-py"
	storesRedisson keyContent = "Redisson"
	storesRedsync  keyContent = "redsync"
	storesShedLock keyContent = "ShedLock"
	storesJSON     keyContent = "JSON"
	storesHTML     keyContent = "HTML"
	storesHash     keyContent = "hash"
)

const (
	keyspaceAge = 5 * time.Minute
	// Up to this TTL, a random token is a possible lock under any name.
	tokenTTL = 10 * time.Minute
)

var keyspaces = []keyspace{
	{"A Python shop", []keyGroup{
		{trulyLock, "billing:lock:#", 1, storesRedisPy, time.Hour, "a lock word and a token make a lock"},
		{trulyLock, "qo_tasks.import", 1, storesRedisPy, time.Hour, "so does a library's prefix, here celery-once's"},
		{trulyLock, "ledger-close", 1, storesRedisPy, time.Hour, "so does redis-py's token under a name without an ID"},
		{trulyData, "pwreset_alice", 1, storesRedisPy, time.Hour, "WRONG: up to five such names, or 100 single words, pass for jobs' names"},
		{trulyLock, "shop:settlement", 1, storesRedisPy, time.Hour, "a word after a colon may be an ID"},
		{trulyData, "export:#", 1, storesRedisPy, time.Hour, "a job's handle looks the same as a lock with an ID"},
		{trulyLock, "reclaim:workers:mail", 1, storesRedisPy, 0, "redis-py sets no TTL by default"},
		{trulyData, "cache:page:bike-lock", 1, storesHTML, time.Hour, "a cached record is data despite a lock word"},
		{trulyData, "cache:article:#", 150, storesJSON, time.Hour, "a record is data"},
		{trulyData, "session:TOKEN", 150, storesHex, time.Hour, "a token under the name of a secret is data"},
	}},
	{"A Java warehouse", []keyGroup{
		{trulyLock, "settlement:#", 2, storesRedisson, time.Hour, "Redisson's format is a lock under any name"},
		{trulyLock, "stock#", 1, storesRedisson, time.Hour, "also with a number that no separator precedes"},
		{trulyLock, "refresh_token:#", 1, storesRedisson, time.Hour, "also under the name of a secret"},
		{trulyLock, "order:status:#", 1, storesRedisson, time.Hour, "also under the name of data"},
		{trulyLock, "job-lock:default:report", 1, storesShedLock, time.Hour, "ShedLock's format is a lock"},
		{trulyLock, "shelf#", 1, storesUUID, tokenTTL, "MISSED: the samples of its form are all item#"},
		{trulyLock, "rotate_key:#", 1, storesUUID, tokenTTL, "MISSED: no string with such a name is sampled"},
		{trulyLock, "inventory", 1, storesUUID, time.Hour, "MISSED: beside item#, a name of one word is not rare"},
		{trulyData, "item#", 150, storesJSON, 0, "a record is data"},
		{trulyData, "spring:session:UUID", 20, storesHash, time.Hour, "so is a hash of no known format"},
	}},
	{"A Node.js site", []keyGroup{
		{trulyLock, "bull:video:#:lock", 2, storesUUID, tokenTTL, "a lock word and a token make a lock"},
		{trulyLock, "invoice:UUID", 1, storesUUID, tokenTTL, "a token with a short TTL is a possible lock"},
		{trulyLock, "render:TOKEN", 1, storesUUID, tokenTTL, "MISSED: a digest in a name looks like a secret"},
		{trulyData, "magiclink:TOKEN", 20, storesUUID, tokenTTL, "a name that may be a secret is only counted"},
		{trulyData, "sharelink:UUID", 5, storesUUID, tokenTTL, "a UUID is such a secret if the name has \"link\""},
		{trulyData, "download:#", 8, storesHex, tokenTTL, "a group gets three rows for possible locks"},
		{trulyData, "request:#", 150, storesUUID, tokenTTL, "a group of over 100 is only counted"},
		{trulyData, "login:lockout:#", 3, "1", time.Hour, "a lockout is data"},
		{trulyData, "price_lock:#", 1, storesJSON, time.Hour, "a record with a lock word is never forced"},
	}},
	{"Cron jobs and Go workers", []keyGroup{
		{trulyLock, "mutex-payout", 1, storesRedsync, tokenTTL, "mutex is a lock word too"},
		{trulyLock, "import_lock", 1, "1", 0, "SETNX without a TTL looks the same as a flag"},
		{trulyLock, "nightly", 1, storesUUID, time.Hour, "an expiring token under a rare name without an ID"},
		{trulyLock, "s3-mirror", 1, storesUUID, time.Hour, "one digit in a word is no ID"},
		{trulyLock, "billing:#", 1, storesUUID, time.Hour, "MISSED: an ID, a long TTL and no lock word"},
		{trulyLock, "rollup", 1, "worker-7", time.Hour, "MISSED: neither a token nor a lock word"},
		{trulyLock, "uniquejobs:TOKEN:EXISTS", 1, storesJobID, 0, "not listed, since each queued job has one"},
		{trulyData, "installation", 1, storesUUID, 0, "a permanent token is data"},
		{trulyData, "mailer:api_key", 1, storesHex, time.Hour, "so is one under the name of a secret"},
	}},
}

func hexFrom(seed string) string {
	sum := sha256.Sum256([]byte(seed))
	return hex.EncodeToString(sum[:16])
}

func uuidFrom(seed string) string {
	const randomVersion = 4
	return uuid.NewHash(sha256.New(), uuid.Nil, []byte(seed), randomVersion).String()
}

func (g keyGroup) keys() []string {
	keys := make([]string, g.count)
	for n := range keys {
		id := strconv.Itoa(101 + n)
		keys[n] = strings.NewReplacer("#", id, "TOKEN", hexFrom(id), "UUID", uuidFrom(id)).Replace(g.name)
	}
	return keys
}

// command returns the command that has written a key at some time.
func (c keyContent) command(key string, at time.Time) []any {
	value := string(c)
	switch c {
	case storesRedisson:
		return []any{"hset", key, uuidFrom(key) + ":112", 1}
	case storesHash:
		return []any{"hset", key, "user", "alice", "visits", 3}
	case storesUUID:
		value = uuidFrom(key)
	case storesHex:
		value = strings.ReplaceAll(uuidFrom(key), "-", "")
	case storesJobID:
		value = hexFrom(key)[:24]
	case storesRedisPy:
		const ticksBefore1970 = 122_192_928_000_000_000
		ticks := at.UnixNano()/100 + ticksBefore1970
		value = fmt.Sprintf("%08x%04x1%03x96733e0000000001", ticks&0xffffffff, ticks>>32&0xffff, ticks>>48)
	case storesRedsync:
		value = "q3Zk9T0bXw7mPe2LhV5sAg=="
	case storesShedLock:
		value = "ADDED:" + at.UTC().Format(time.RFC3339) + "@web-1"
	case storesJSON:
		value = `{"id": 7, "price": "12.50"}`
	case storesHTML:
		value = "<html><p>news</p></html>"
	}
	return []any{"set", key, value}
}

// write replaces the group's keys by ones that no client has used since they were written, keyspaceAge before now.
func (g keyGroup) write(t *testing.T, server redis.Cmdable, now time.Time) {
	t.Helper()
	const script = `redis.call(unpack(ARGV, 3))
		return redis.call('restore', KEYS[1], ARGV[1], redis.call('dump', KEYS[1]), 'replace', 'idletime', ARGV[2])`
	pipe := server.Pipeline()
	for _, key := range g.keys() {
		args := []any{g.ttl.Milliseconds(), int(keyspaceAge.Seconds())}
		args = append(args, g.content.command(key, now.Add(-keyspaceAge))...)
		pipe.Eval(t.Context(), script, []string{key}, args...)
	}
	if _, err := pipe.Exec(t.Context()); err != nil {
		t.Fatal(err)
	}
}
