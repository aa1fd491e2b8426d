package dialect

import "strings"

// freeRedis is the Lock of FreeRedis for .NET, and of its forerunner CSRedis, whose keys
// have "CS" in front. A holder renews at half of an expiry that the caller chooses.
type freeRedis struct{ uniqueText }

const freeRedisPrefix = "RedisClientLock:"

func (freeRedis) Name() string { return "freeredis" }

func (freeRedis) Patterns() []string { return []string{"*" + freeRedisPrefix + "*"} }

func (freeRedis) Recognise(e Entry) (Decoded, bool) {
	if len(e.Value) != 36 || !strings.Contains(e.Key, freeRedisPrefix) || !isUUID(e.text()) {
		return Decoded{}, false
	}
	return mutex(e, Certain, Holder{}), true
}
