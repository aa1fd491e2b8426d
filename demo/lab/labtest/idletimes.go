package labtest

import (
	"regexp"
	"testing"

	"github.com/redis/go-redis/v9"
)

// noTouchVersions are Redis 7.4, Redis from 8.4 and Valkey from 8.1.4, without development builds.
const noTouchVersions = `(?m)^(` +
	`redis_version:(7\.4|8\.([4-9]|\d\d)|(9|\d\d)\.\d+)\.\d\d?|` +
	`valkey_version:(8\.1\.([4-9]|\d\d)|(9|\d\d)\.\d+\.\d\d?))\r$`

// KeepsIdleTimes reports whether dlock must read a standalone server's keys without resetting their idle times.
// It does not use dlock's own rule, so that tests fail if dlock falls back by mistake.
func KeepsIdleTimes(t testing.TB, server *redis.Client) bool {
	t.Helper()
	info, err := server.Info(t.Context(), "server").Result()
	must(t, err)
	return regexp.MustCompile(noTouchVersions).MatchString(info)
}
