package stores

import (
	"regexp"
	"strings"

	"dlock/inspect/dialect"
)

// IsURL reports whether an argument is the URL of a store that dlock reads. Keys may be other URLs.
func IsURL(arg string) bool {
	scheme, _, isURL := strings.Cut(strings.ToLower(arg), "://")
	if !isURL {
		return false
	}
	isRedis := regexp.MustCompile(`^(redis|valkey)s?([+-]\w+)?$`).MatchString(scheme)
	return isRedis || ForScheme(scheme) != dialect.Redis
}
